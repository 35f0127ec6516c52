// The clients of the etcd protocol: key-value clients, lease holders, watchers and one that compacts. Loop thread only.
#pragma once

#include "tools/chaos/client/etcd_gateway.hpp"
#include "tools/chaos/workload/etcd_requests.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <set>

namespace holdfast::chaos {

/// Does nothing in a scenario without the statement `etcd`.
class etcd_clients {
public:
  /// `on_tick` is told of each key-value request until the load ends.
  etcd_clients(asio::any_io_executor executor, cluster& over, const scenario& what, run_record& record,
               std::uint64_t seed, std::function<void(const tick&)> on_tick);

  /// Reads the first revision and starts the clients. Throws std::runtime_error.
  asio::awaitable<void> start();
  /// For a healed cluster. Continues until the checkers have enough to judge, lets the leases expire, makes a final
  /// write and waits for the watchers; each for at most `patience`. Then no coroutine of the clients runs any more.
  asio::awaitable<void> finish(milliseconds patience);
  /// Writes and reads a key at that member, also without the statement. Returns what failed, or nothing.
  asio::awaitable<std::string> probe(unsigned member);
  [[nodiscard]] const std::string& failure() const { return failure_; }

private:
  struct watcher {
    std::string prefix;
    std::int64_t next = 0;      ///< the first revision that it has not received
    std::int64_t leaves_at = 0; ///< when it ends its stream, to resume on another member
    std::shared_ptr<net::client_cancel> cancel{};
  };

  void spawn(asio::awaitable<void> client, unsigned& running);
  [[nodiscard]] milliseconds between(std::uint64_t shortest_ms, std::uint64_t longest_ms);
  [[nodiscard]] bool enough_to_judge() const;

  /// Sends the operation, fills in the response and records it. Returns the code of an error.
  asio::awaitable<std::int64_t> perform(etcd_operation& op, unsigned member);
  /// Repeats the request until it is acknowledged, at `member` or else at any. Throws std::runtime_error at `end`.
  asio::awaitable<etcd_operation> insist(etcd_request request, std::optional<unsigned> member,
                                         std::int64_t end);
  asio::awaitable<void> run_key_client();
  asio::awaitable<void> run_ballast();

  asio::awaitable<lease_operation> call_lease(lease_verb verb, std::int64_t lease, std::int64_t ttl = 0);
  asio::awaitable<void> attach_keys(std::int64_t lease);
  asio::awaitable<void> hold_lease(std::int64_t lease);
  asio::awaitable<void> run_lease_holder();
  asio::awaitable<void> await_expiry(std::int64_t end);

  bool take_response(std::size_t stream, const gateway_reply& reply);
  asio::awaitable<void> run_watcher(unsigned number);
  asio::awaitable<void> end_streams();
  asio::awaitable<void> run_compactor();
  asio::awaitable<void> await_watchers(std::int64_t end);

  asio::any_io_executor executor_;
  cluster& cluster_;
  const etcd_spec& spec_;
  run_record& record_;
  etcd_history& history_;
  std::function<void(const tick&)> on_tick_;
  etcd_gateway gateway_;
  etcd_requests requests_;
  std::mt19937_64 dice_;
  std::int64_t next_lease_ = 1;
  std::set<std::int64_t> live_leases_; ///< granted, and not yet known to be gone
  std::vector<watcher> watchers_;
  unsigned writing_ = 0; ///< coroutines
  unsigned watching_ = 0;
  bool stop_writing_ = false;
  bool stop_watching_ = false;
  std::string failure_;
};

} // namespace holdfast::chaos
