// Sends requests to the JSON gateways of the members, each to a random one. Loop thread only.
#pragma once

#include "tools/chaos/client/etcd_json.hpp"
#include "tools/chaos/cluster/cluster.hpp"

#include <map>
#include <random>

namespace holdfast::chaos {

class etcd_gateway {
public:
  etcd_gateway(asio::any_io_executor executor, cluster& over, const scenario& what, std::uint64_t seed);

  /// A member's number, or 0 for the virtual IP. One that has just failed is chosen rarely, or all clients would soon
  /// be waiting for it.
  [[nodiscard]] unsigned choose_member();
  /// Fills in `call`, which must outlive the coroutine. Logs in first if there is no valid token.
  asio::awaitable<gateway_reply> send(unsigned member, gateway_request request, etcd_call& call);

  /// Passes each message of a stream to `take`, until that returns false, the stream fails or `cancel` is used.
  /// `needs_leader` has the member end the stream while there is no active member.
  asio::awaitable<void> stream(unsigned member, gateway_request request, bool needs_leader,
                               std::shared_ptr<net::client_cancel> cancel,
                               std::function<bool(const gateway_reply&)> take);

private:
  [[nodiscard]] net::http_url url_of(unsigned member) const;
  [[nodiscard]] net::client_request http_request(gateway_request request) const;
  asio::awaitable<gateway_reply> exchange(unsigned member, gateway_request request);
  asio::awaitable<void> log_in(unsigned member);

  cluster& cluster_;
  const scenario& what_;
  net::http_client client_;
  std::mt19937_64 dice_;
  std::string token_;
  std::map<unsigned, std::int64_t> avoided_until_;
};

} // namespace holdfast::chaos
