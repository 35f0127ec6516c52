// Derives the status of this node from what its actors report. Pure; any thread.
#pragma once

#include "actors/serving/serving_role.hpp"
#include "messages/actors.hpp"

namespace holdfast::serving {

/// A member that lacks no more entries than this counts as in sync, because so many are in flight under load.
inline constexpr std::uint64_t in_sync_lag = 256;

/// The pointers are borrowed, and each may be null.
struct status_facts {
  const msg::consensus_status* consensus = nullptr; ///< with either raft IDs or ConsensusIDs
  const msg::routing_view* routing = nullptr;
  const msg::standby_place* place = nullptr;
  msg::write_bar bar = msg::write_bar::none;
  msg::store_phase phase = msg::store_phase::ready;
  bool awaits_enrolment = false;
};

[[nodiscard]] msg::node_status derive_status(const status_facts& facts);

} // namespace holdfast::serving
