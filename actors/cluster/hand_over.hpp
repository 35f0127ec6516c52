// The active role changes hands as planned, and whether it could be lost without loss of data. Loop thread
// only.
#pragma once

#include "actors/cluster/upkeep/file_calls.hpp"

namespace holdfast::cluster {

class hand_over : cluster_part {
public:
  hand_over(const cluster_tools& with, file_calls& held) : cluster_part(with), held_(held) {}

  /// Answers with the new active's id.
  answer_t transfer(msg::hand_over_role call);
  /// A passive asks for the role: the active hands it over to the one that asks.
  answer_t take_role(std::string user);
  /// Some ordinary member other than the active holds everything, at the latest after `wait`.
  answer_t fail_over_safe(std::chrono::milliseconds wait);

private:
  /// `target`: nil for the best candidate.
  answer_t choose_successor(raft::node_id target);

  file_calls& held_;
};

} // namespace holdfast::cluster
