// What a node's settings say about its way into a cluster. Pure; any thread.
#pragma once

#include "store/ha_state.hpp"

namespace holdfast::msg {

/// True once a cluster was founded on this node or took it in: no flag or variable sets Roots.
[[nodiscard]] inline bool enrolled(const ha_state& state) {
  return state.consensus_enabled && !state.roots.empty();
}

/// In a synchronous pair: HA is on, and there is no address for the traffic between members of a cluster.
[[nodiscard]] inline bool synchronous(const ha_state& state) {
  return state.enabled && !state.consensus_enabled && state.consensus_addr.empty();
}

/// The settings want this node in a cluster or passive, and it has not been enrolled yet. It answers the
/// people who set it up, but is never an active node: perhaps its disk is just not mounted.
[[nodiscard]] inline bool awaits_enrolment(const ha_state& state) {
  return !enrolled(state) && !synchronous(state) &&
         (state.enabled || state.passive || !state.consensus_join.empty());
}

} // namespace holdfast::msg
