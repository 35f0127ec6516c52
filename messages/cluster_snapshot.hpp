// What the actor `cluster` publishes for status calls, which must work while it is busy or down. Immutable.
#pragma once

#include "messages/actors.hpp"
#include "store/member_health.hpp"
#include "store/trust_status.hpp"

#include <map>

namespace holdfast::msg {

struct cluster_snapshot {
  std::vector<std::pair<std::string, member_row>> rows; ///< with raft ids, which are empty in a pair
  std::map<std::string, std::string> consensus_ids;     ///< by raft id
  member_trust_status trust;
  member_health health; ///< only the fields that `cluster` knows
  bool removed = false;
  bool catching_up = false; ///< it is a new member, or is to become one, and still lacks its vote or files
  std::uint64_t backup_bytes = 0;
  std::uint64_t format = 0;
  std::uint64_t elections = 0;    ///< terms in which this process has known a leader
  std::uint64_t counted_term = 0; ///< the last of them
};
using cluster_snapshot_ptr = std::shared_ptr<const cluster_snapshot>;

} // namespace holdfast::msg
