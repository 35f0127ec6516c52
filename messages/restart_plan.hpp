// What the supervisor does to the data between two runs of the consensus group.
#pragma once

#include "nodefiles/join_file.hpp"

#include <raft/types.hpp>

#include <variant>

namespace holdfast::msg {

enum class data_move : std::uint8_t { none, join, undo_join, quarantine_log };

/// How the next life of the consensus group begins. `move` is made while none of its actors lives.
struct group_plan {
  data_move move = data_move::none;
  cluster::join_intent intent; ///< of a join or its undoing
  raft::node_id self;
  raft::cluster_id cluster; ///< used when the disk knows none
  bool founder = false;
  bool copied = false;      ///< the disk is an older copy: no vote before a leader found its log equal
  bool votes_again = false; ///< the copied disk is as good as any other one (copied_members.hpp)
  std::optional<bool>
      follows{}; ///< an active node, as a standby of a pair does; nothing: as in the life before
};

/// What happens between two lives of the group log_writer, replay, consensus, and how the next one begins. Each step may be
/// repeated after a crash.
struct standby_life {
  bool follows = false; ///< a sink stands in the place of consensus
  /// The log becomes that of a cluster with this node as the only voter, in a new term.
  bool adopt = false;
  /// The log is copied to `aside`, then cut after this index.
  std::optional<std::uint64_t> cut_after;
  std::string aside;
  std::string file_root{}; ///< if set, its files and ISOs move next to `aside`
};

struct restart_plan {
  std::variant<group_plan, standby_life> change;
};

} // namespace holdfast::msg
