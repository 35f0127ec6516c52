// This node ends in order for its service manager to start it again, with whatever program is installed by then. It refuses what
// would leave it down or stop the cluster's writes: 422 for what somebody has to mend, 409 for what passes. Loop thread only.
// Requirements: VER-05, B-13.
#pragma once

#include "actors/cluster/operation/stop_checks.hpp"

namespace holdfast::cluster {

class restarts : cluster_part {
public:
  restarts(const cluster_tools& with, stop_checks& stops) : cluster_part(with), stops_(stops) {}

  /// Answers 202 before the node ends.
  answer_t restart(msg::restart_node call);
  /// On the active member: gives the member with that raft id, which was started so often, the turn to restart (turn_rules.hpp).
  answer_t allow(std::string raft_id, std::uint64_t starts);

private:
  /// Why the installed program must not be started; empty: it may.
  boost::asio::awaitable<std::string> program_defect();
  answer_t ask_for_turn();

  stop_checks& stops_;
};

} // namespace holdfast::cluster
