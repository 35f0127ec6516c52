// The active role changes hands as planned. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

class hand_over : cluster_part {
public:
  explicit hand_over(const cluster_tools& with) : cluster_part(with) {}

  /// Answers with the new active's id.
  answer_t transfer(msg::hand_over_role call);
  /// A passive asks for the role: the active hands it over to the one that asks.
  answer_t take_role(std::string user);

private:
  /// `target`: nil for the best candidate.
  answer_t choose_successor(raft::node_id target);
};

} // namespace holdfast::cluster
