// Clients that compete for one native lock and for one etcd lock. Loop thread only.
#pragma once

#include "tools/chaos/client/etcd_gateway.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <functional>

namespace holdfast::chaos {

/// Does nothing in a scenario without the statement `locks`.
class lock_clients {
public:
  lock_clients(asio::any_io_executor executor, cluster& over, const scenario& what, run_record& record,
               std::uint64_t seed);

  void start();
  /// Returns when no coroutine of the clients runs any more.
  asio::awaitable<void> stop();
  [[nodiscard]] const std::string& failure() const { return failure_; }

private:
  /// Returns whether the renewal was acknowledged.
  using renewal = std::function<asio::awaitable<bool>()>;

  asio::awaitable<void> run(unsigned client, bool etcd);
  asio::awaitable<void> take_native_lock(unsigned client);
  asio::awaitable<void> take_etcd_lock(unsigned client);
  /// Keeps the lock for a while, and records that. Returns false if the client then abandons it.
  asio::awaitable<bool> keep(lock_hold hold, renewal renew);
  asio::awaitable<api_answer> call_native(std::string method, std::string query, std::string condition,
                                          std::string value);
  asio::awaitable<bool> renew_native(std::string etag);
  asio::awaitable<gateway_reply> call_etcd(gateway_request request);
  asio::awaitable<bool> renew_etcd(std::int64_t lease);

  asio::any_io_executor executor_;
  cluster& cluster_;
  const scenario& what_;
  run_record& record_;
  etcd_gateway gateway_;
  std::mt19937_64 dice_;
  unsigned running_ = 0;
  bool stopping_ = false;
  std::string failure_;
};

} // namespace holdfast::chaos
