// Which member a leader hands over to when nobody named one (architecture §3, thesis §3.10). Pure: no clock,
// no actor.
// Requirements: C-17.
#pragma once

#include "actors/consensus/role_rules.hpp"

#include <raft/core.hpp>

#include <tuple>
#include <utility>
#include <vector>

namespace holdfast::consensus {

struct successor_candidate {
  raft::peer_status peer;
  bool voter = false;
  bool observer = false;
  raft::duration silent{0}; ///< since anything was heard of it
  raft::duration linked{0}; ///< since its link came up
  standing health = standing::well;
  bool stalled = false; ///< it is behind and stores nothing
  std::uint64_t priority = 0;
  msg::duty_set duties = msg::all_duties;
  std::uint32_t services = 0; ///< that it has files for
};

/// A new leader counts every member as just heard, also its dead predecessor. Only an acknowledgement proves it.
[[nodiscard]] inline bool has_acknowledged(const successor_candidate& one) {
  return one.peer.match.value > 0;
}

/// Smaller is better.
[[nodiscard]] inline auto preference_order(const successor_candidate& one) {
  return std::tuple(one.observer, one.health, ~one.duties.bits, ~one.services, ~one.priority, one.peer.behind);
}

/// It votes, is heard and is nearly caught up.
[[nodiscard]] inline bool keeps_up(const successor_candidate& one, const raft::limits& bounds) {
  return one.voter && !one.peer.recovering && !one.stalled && one.silent < bounds.election_timeout_min &&
         one.peer.behind <= bounds.catch_up_entries;
}

/// Its link has also been up for longer than an election timeout. One that was just started may not campaign for
/// that long, and the hand-over would wait for it.
[[nodiscard]] inline bool can_take_over(const successor_candidate& one, const raft::limits& bounds) {
  return keeps_up(one, bounds) && one.linked > bounds.election_timeout_max;
}

/// The member that can take over at once. Observers come last; of the others the least ill comes first, then the one with more services, then the higher priority, then who is less
/// behind. One that was just started is waited for when only worse ones could take over at once. Nil: none is like that, let
/// the core choose.
[[nodiscard]] inline raft::node_id settled_successor(const std::vector<successor_candidate>& all,
                                                     const raft::limits& bounds) {
  const successor_candidate* at_once = nullptr;
  const successor_candidate* soon = nullptr;
  bool some_are_worse = false;
  const auto fitness = [](const successor_candidate& one) { return std::pair(one.health, ~one.services); };
  const auto order = [](const successor_candidate& one) {
    return std::tuple(one.observer, one.health, !has_acknowledged(one), preference_order(one));
  };
  for (const auto& one : all) {
    auto& best = can_take_over(one, bounds) ? at_once : soon;
    if (keeps_up(one, bounds) && (best == nullptr || order(one) < order(*best)))
      best = &one;
  }
  if (soon != nullptr && !soon->observer) {
    for (const auto& one : all)
      some_are_worse = some_are_worse || (keeps_up(one, bounds) && fitness(one) > fitness(*soon));
  }
  if (some_are_worse && (at_once == nullptr || fitness(*soon) < fitness(*at_once)))
    return soon->peer.id;
  return at_once == nullptr ? raft::node_id{} : at_once->peer.id;
}

} // namespace holdfast::consensus
