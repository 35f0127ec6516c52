// Which members really replicate. Pure.
#pragma once

#include "raft/core.hpp"
#include "store/member_digest.hpp"
#include "store/redundancy.hpp"

#include <map>
#include <vector>

namespace holdfast::consensus {

/// Heartbeats pass on some links on which entries do not, such as an MTU black hole. This tracks the entries.
class progress_tracker {
public:
  /// On every tick, with the leader's followers; none on other members.
  void observe(const std::vector<raft::peer_status>& followers, raft::instant now);
  /// How long that follower has been behind without storing anything.
  [[nodiscard]] raft::duration stalled_for(raft::node_id follower, raft::instant now) const;

private:
  struct position {
    raft::index_t match;
    std::uint64_t snapshot_bytes = 0; ///< the most so far, because a failing transfer starts over
    raft::instant advanced_at;
  };
  std::map<raft::node_id, position> positions_;
};

/// How long a member may store nothing before it counts as stalled. One that reports slow syncs, and no fault of its
/// disk, gets time for several of them. `digest`: null if none is fresh.
[[nodiscard]] raft::duration stall_limit(const msg::member_digest* digest, const raft::limits& bounds);

using msg::failure_tolerance;
using msg::replica;

/// What follows from the member's configuration and digest alone.
[[nodiscard]] replica to_replica(const raft::member& member, const msg::member_digest& digest);

} // namespace holdfast::consensus
