// What happens to a node's data between two lives of its log, when it goes into a cluster and when it comes back out. Each
// result is to be called while nobody uses the log; it blocks, and may be repeated after a crash (join_file.hpp).
// Requirements: ENR-04, ENR-11, SYN-18.
#pragma once

#include "messages/restart_plan.hpp"

#include <functional>

namespace holdfast::cluster {

struct data_locations {
  std::string base_root;
  std::string wal;
  std::string tree;
  /// Gives this node's log to another raft id, in the cluster with that id. Blocking, while nobody uses the log.
  std::function<std::string(const std::string& raft_id, const std::string& cluster_id)> rename_log;
};

[[nodiscard]] io_error move_data(const data_locations& where, const msg::group_plan& plan);

/// The old data go to the backup. A log that is a beginning of the cluster's stays, and only the node's raft id changes.
[[nodiscard]] std::function<io_error()> moves_in(const data_locations& config, join_intent intent);
/// All of it comes back.
[[nodiscard]] std::function<io_error()> moves_back(const data_locations& config, join_intent intent);

} // namespace holdfast::cluster
