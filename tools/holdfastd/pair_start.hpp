// Keeps a node from starting as a second active node, or under the identity of the node that it was cloned from. Blocking.
//
//   raft/former-url  this node's API URL before its address last changed
//   raft/reset       a reset in progress: the folder for the old data on the first line, then the new ha-state.json.
//                    `holdfast ha reset` writes only the folder: the node then starts fresh
#pragma once

#include "nodefiles/ha_state_store.hpp"
#include "prepare.hpp"

#include <optional>

namespace holdfast::daemon {

/// Completes a reset that a crash interrupted. Must run before the node's identity is read.
[[nodiscard]] std::optional<msg::fatal_report> finish_reset(const base_layout& layout);

/// Looks for a running node of the pair. This node may then become its standby, with its own data moved to backup/ and, if it
/// is a clone, with a new identity.
[[nodiscard]] std::optional<msg::fatal_report>
check_pair_start(const settings& settings, const cluster::ha_state_load& loaded, prepared& out);

} // namespace holdfast::daemon
