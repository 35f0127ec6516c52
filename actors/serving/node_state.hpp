// What other actors publish about this node, as the ports read it. First request loop only.
#pragma once

#include "actors/runtime/published.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/runtime/watched_value.hpp"
#include "actors/serving/node_status.hpp"
#include "net/http/http_exchange.hpp"
#include "objects/model/server_facts.hpp"
#include "store/ha_state.hpp"

namespace holdfast::api {
class write_book;
}

namespace holdfast::serving {

/// Copies see the same values. No member is null, but `routing` and `place` may hold null while the daemon starts.
struct node_state {
  std::shared_ptr<runtime::watched_value<msg::routing_view_ptr>> routing;
  std::shared_ptr<runtime::watched_value<msg::standby_place_ptr>> place;
  std::shared_ptr<const runtime::published<msg::ha_state_ptr>> settings;
  msg::apply_gate_ptr gate;
  msg::view_slot_ptr store;
  api::server_facts server; ///< without what follows from `settings`
  // What the ports record for `holdfast trace`.
  std::shared_ptr<api::write_book> writes;
  std::shared_ptr<api::write_book>
      other_requests;            ///< etcd and boot requests without a log entry; their index is 0
  bool joins_unattended = false; ///< it is not active until it has joined

  [[nodiscard]] serving::role role() const {
    return serving_role(routing->get().get(), place->get().get(), gate->bar());
  }
  /// `consensus`: nothing if that actor did not respond.
  [[nodiscard]] msg::node_status status(const std::optional<msg::consensus_status>& consensus) const;
  [[nodiscard]] decision decide(need wanted) const { return serving::decide(role(), store->phase(), wanted); }
  /// The same, but it returns `wait` only after having waited for a few seconds.
  [[nodiscard]] boost::asio::awaitable<decision> await_decision(need wanted) const;
  [[nodiscard]] bool is_paired() const { return place->get() && place->get()->paired; }
  [[nodiscard]] api::server_facts facts_for(const net::http_head& request) const;
};

/// The IP address at which the request arrived, or `fallback` for one that this node made itself.
[[nodiscard]] std::string reached_address(const net::http_head& request, const std::string& fallback);
/// The ServerHostname of the state file; empty if it has none.
[[nodiscard]] std::string configured_hostname(const msg::ha_state& state);

} // namespace holdfast::serving
