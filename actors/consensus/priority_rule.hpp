// When a healthy leader hands over to a member with a higher priority. Elections do not depend on priorities, so these cannot
// affect safety. One object serves one term. Pure.
#pragma once

#include "actors/consensus/successor.hpp"

#include <map>
#include <optional>
#include <vector>

namespace holdfast::consensus {

inline constexpr std::chrono::seconds failback_delay{10};
/// After a health rule has moved the role. The fault may show only while that member is active.
inline constexpr std::chrono::seconds failback_delay_after_fault{60};

/// Candidates are the members that have all files and a higher priority than the leader, or at a failover more services.
class priority_rule {
public:
  /// The member to which a new leader hands over before it serves. Nil: none. Nothing: ask again, because the best one has not
  /// acknowledged this term yet; that is awaited for one heartbeat interval.
  [[nodiscard]] std::optional<raft::node_id> after_election(std::vector<successor_candidate> candidates,
                                                            const raft::limits& bounds, raft::instant now);
  /// The best member that has been able to take over for `delay` without interruption. Nil: none.
  [[nodiscard]] raft::node_id failback(std::vector<successor_candidate> candidates,
                                       const raft::limits& bounds, raft::duration delay, raft::instant now);

private:
  std::optional<raft::instant> elected_at_;
  std::map<raft::node_id, raft::instant> eligible_since_;
};

} // namespace holdfast::consensus
