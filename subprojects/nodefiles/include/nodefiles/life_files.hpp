// The files in raft/ that record a removal and a restore (life_state.hpp). Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

#include <cstdint>
#include <string>

namespace holdfast::cluster {

enum class removal_level : std::uint8_t {
  none,
  /// A peer or an uncommitted log entry says so. The peer may itself be a removed member, so the node keeps its links,
  /// and the report is withdrawn if an active member still counts the node in.
  reported,
  confirmed, ///< committed; final, because a membership ID is never used again
};

/// The membership ID under which the log was written. Empty if it cannot be read.
[[nodiscard]] std::string stored_raft_id(const std::string& root);

/// From raft/removed.json. A record of another membership ID gives `none`, and an unreadable one `reported`.
[[nodiscard]] removal_level load_removal(const std::string& root, const std::string& raft_id);
/// `none` deletes the record.
[[nodiscard]] io_error save_removal(const std::string& root, const std::string& raft_id, removal_level level);

/// Whether the data comes from a backup, and the node has not been in a cluster or pair since.
[[nodiscard]] bool is_marked_restored(const std::string& root);
[[nodiscard]] io_error mark_restored(const std::string& root, bool restored);

} // namespace holdfast::cluster
