// This node's role in its cluster or pair, in the terms that the etcd actor needs. Event loop only.
#pragma once

#include "actors/etcd/etcd_parts.hpp"
#include "actors/etcd/loop_set.hpp"

namespace holdfast::etcd {

class member_role {
public:
  /// Both outlive this.
  member_role(const etcd_parts& parts, const loop_set& loops) : parts_(parts), loops_(loops) { update(); }

  /// Takes over any change of the routing view or of the place in the pair, also into `parts.node`.
  void update();

  [[nodiscard]] const msg::routing_view& routing() const { return *routing_; }
  /// This node takes writes.
  [[nodiscard]] bool is_active() const { return active_; }
  [[nodiscard]] bool is_paired() const { return paired_; }
  /// It is the standby or an observer of a pair, which cannot read linearizably.
  [[nodiscard]] bool follows_in_pair() const { return paired_ && !active_; }
  /// The ConsensusID of the active member, also if it has fallen silent. Empty: none.
  [[nodiscard]] const std::string& active_id() const { return active_id_; }
  [[nodiscard]] std::string active_name() const;
  [[nodiscard]] bool has_leader() const { return !leaderless_since_; }
  /// It has had no leader for longer than an election takes.
  [[nodiscard]] bool has_lost_leader() const;
  /// Throws status unless this member's copy may be read.
  void require_service() const;
  [[nodiscard]] std::uint64_t member_id() const { return member_id_; }

  runtime::watched_value<bool> changes; ///< set by update()

private:
  const etcd_parts& parts_;
  const loop_set& loops_;
  std::uint64_t node_version_ = 0;
  msg::routing_view_ptr routing_;
  std::string active_id_;
  std::optional<runtime::clock::time_point> leaderless_since_;
  std::uint64_t member_id_ = 0;
  bool active_ = false;
  bool paired_ = false;
};

} // namespace holdfast::etcd
