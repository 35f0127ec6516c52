// Notes why each active member stopped, and for how long writes stopped with it. Pure: times are handed in.
#pragma once

#include "messages/consensus.hpp"

namespace holdfast::consensus {

/// A change of the leader is put down to what the active member announced within this time.
inline constexpr auto cause_counts_for = std::chrono::seconds(5);

/// What a member that gives up the role has said.
struct announcement {
  std::string cause; ///< one of msg::move_causes
  msg::departure detail;
  raft::instant made;
};

class change_tracker {
public:
  struct observation {
    raft::instant now;
    raft::cluster_id cluster;
    raft::node_id active; ///< nil: none
    raft::term_t term;
    raft::index_t commit;
    std::optional<raft::instant> contact;               ///< when the active member was last known to work
    std::optional<announcement> leaving;                ///< of last_active()
    std::optional<raft::instant> others_vacant_since{}; ///< the earliest that a member in reach reports
  };

  /// Forgets everything when this node has joined another cluster.
  void observe(const observation& seen);
  /// Nil: none since the start.
  [[nodiscard]] raft::node_id last_active() const { return active_; }
  [[nodiscard]] msg::role_loss previous() const;
  /// When this member lost its active member. Nothing: it has one, or has had none since its start.
  [[nodiscard]] std::optional<raft::instant> vacant_since() const {
    return vacant_ && !active_.is_nil() ? contact_ : std::nullopt;
  }

private:
  [[nodiscard]] msg::role_loss loss_of_active() const;

  raft::cluster_id cluster_;
  raft::node_id active_;
  raft::term_t term_;
  bool vacant_ = true;
  bool started_without_quorum_ = false;
  raft::index_t commit_;
  raft::instant committed_at_;
  std::optional<raft::instant> contact_; ///< or the first observation
  std::optional<announcement> leaving_;
  msg::role_loss ended_;
};

} // namespace holdfast::consensus
