// Starts on a base root that lacks what made this node a member. To begin anew there would found a second
// cluster under the old name, with an active node and a virtual address of its own. Pure.
// Requirements: TRB-08.
#pragma once

#include "store/ha_state.hpp"
#include "util/fatal.hpp"

#include <string>

namespace holdfast::cluster {

/// The refusal when ha-state.json tells of a cluster but `raft/` of no identity: what is gone, and the way
/// back in.
[[nodiscard]] msg::fatal_report lost_member(const msg::ha_state& state, const std::string& base_root);

/// How a member whose data are gone or too old becomes one again; a clause for the end of an advice.
[[nodiscard]] std::string enroll_anew_advice(const std::string& consensus_id, const std::string& base_root);

} // namespace holdfast::cluster
