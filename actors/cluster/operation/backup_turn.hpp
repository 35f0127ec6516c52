// The backup timer runs on every member and asks here whether it is the one to act, and tells when it is done. Loop thread only.
// Requirements: B-11.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

class backup_turn : cluster_part {
public:
  explicit backup_turn(const cluster_tools& with) : cluster_part(with) {}

  /// {"Named": this node has the turn, "Member": the name of the one that has; empty: nobody, or not known here}
  answer_t ask(msg::take_backup_turn call);
  /// The same on the active node, for the member with that ConsensusID.
  answer_t decide(std::string asker, bool made);
};

} // namespace holdfast::cluster
