// Calls to other members: over HTTPS on their API's port, under the cluster's own certificates. Loop thread
// only.
#pragma once

#include "actors/cluster/commands/cluster_view.hpp"
#include "actors/cluster/own_node.hpp"
#include "net/http/http_client.hpp"

#include <memory>

namespace holdfast::cluster {

using msg::outcome;

class member_client {
public:
  /// All are borrowed.
  member_client(const cluster_config& config, const known_facts& known, own_node& node)
      : config_(config), known_(known), node_(node) {}

  /// A successful answer holds the call's `reply`.
  boost::asio::awaitable<msg::cluster_answer>
  ask(const msg::member_record& who, const msg::member_request& call, std::chrono::milliseconds time);
  /// A call that only the active member can do.
  boost::asio::awaitable<msg::cluster_answer>
  relay_to_active(const msg::member_request& call,
                  std::chrono::milliseconds limit = std::chrono::seconds(10));

  template <class Call>
  boost::asio::awaitable<msg::cluster_answer>
  relay(Call call, std::chrono::milliseconds limit = std::chrono::seconds(10)) {
    const msg::member_request request = std::move(call);
    co_return co_await relay_to_active(request, limit);
  }

private:
  /// With the present credentials, which must be there.
  net::http_client& client();

  const cluster_config& config_;
  const known_facts& known_;
  own_node& node_;
  std::unique_ptr<net::http_client> client_;
  std::string shown_;          ///< fingerprint of this node's certificate in `client_`
  msg::trust_facts_ptr trust_; ///< in `client_`
};

/// For a write that was not applied, and may safely be repeated.
[[nodiscard]] msg::cluster_answer not_written(const msg::write_result& result);

} // namespace holdfast::cluster
