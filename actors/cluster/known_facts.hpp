// What is known of this node and its cluster: the one thing that all parts of the cluster share. Every member
// has one part that sets it, which is named beside it; the others read. Loop thread only.
#pragma once

#include "actors/cluster/cluster_config.hpp"
#include "actors/cluster/commands/command_queue.hpp"
#include "store/cluster_records.hpp"

#include <map>

namespace holdfast::cluster {

struct known_facts {
  explicit known_facts(const loaded_facts& from);

  msg::ha_state_ptr state;    ///< what this node runs with, never null (own_files)
  msg::role_info role;        ///< as consensus said last (cluster)
  std::optional<net::peer_credentials> credentials; ///< what other members are shown (member_links)
  /// Of the roots that `credentials` go by, once ha-state.json has them too (member_links).
  std::string trust_rank;
  /// Of those who are not believed (net; trust_watch takes them out).
  std::shared_ptr<net::refusal_book> refusals = std::make_shared<net::refusal_book>();
  std::map<std::string, bool> link_up;            ///< by raft id (member_links)
  std::map<std::string, std::uint64_t> handled;   ///< by raft id, as each member said (member_links)
  std::map<std::string, std::uint16_t> protocols; ///< of their links, by raft id (member_links)
  std::uint64_t own_handled = 0; ///< index up to which this node holds everything (file_calls)
  std::string
      vote_waits; ///< on the leader: why a learner that caught up has no vote yet; empty: none waits (upkeep)
  /// On the leader: the learner whose store ended last, and until when that keeps its vote back (cluster_actor.hpp).
  struct {
    std::string raft_id;
    std::string why;
    std::chrono::steady_clock::time_point until;
  } unsteady;
  std::map<std::string, std::int64_t> clocks_ahead; ///< ms, by raft id of members that tell (member_links)
  std::vector<std::string>
      untrusted; ///< raft ids whose certificates and this node's have no root in common (member_links)
  /// Members say that this node is none of them, and no link to any of them is up (member_links, enrolment).
  bool told_out = false;
  /// This node's raft id once a member signed that it was removed (trust_exchange). Ids never come back.
  std::string removed_id;
  std::vector<join_member> seeds; ///< whom to dial while no configuration is known (upkeep)
  std::uint64_t incarnation = 1;  ///< (join)
  std::uint64_t starts = 0;       ///< of this node (start_comparison)
  bool starts_settled = false;    ///< the cluster may hear of this start (start_comparison)
  bool copied = false;            ///< no vote yet, for this disk is a copy (copies, start_comparison)
  std::optional<join_intent> join; ///< saved before a join's first change, until this node votes (join)
  bool links_off = false;          ///< a removed node needs its address to be checked for a join (enrolment)
  bool forming = false;            ///< see routing_view::forming (formation)
  std::string superseded_by;       ///< the listed peer that was recovered from this cluster (peer_watch)
  bool catching_up = true;         ///< see cluster_snapshot; it starts out true, until its file is read (catch_up)
  /// Of a node that is to join unattended: whether it has a token or sees a member. Nothing before its first attempt
  /// (node_setup, formation).
  std::optional<bool> has_cluster_to_join;
  command_queue commands;
  std::uint64_t backup_made_ms = 0;                  ///< see backup_record (upkeep)
  std::map<std::string, std::string> vip_interfaces; ///< by entry of ExtraVirtAddrs (own_addresses)
  bool closed = false;                               ///< nothing more begins (cluster)

  /// Copied by a task while the files, the log and these facts disagree about who this node is. If the actor exits then,
  /// the daemon restarts, because only its start-up can complete or undo such a change.
  const std::shared_ptr<void> changing_identity = std::make_shared<int>();

  /// The configuration in effect. It is empty until consensus has started, and again while it restarts.
  [[nodiscard]] const msg::members_info& members() const { return members_; }
  [[nodiscard]] bool has_members() const { return has_members_; }
  void set_members(const msg::members_ptr& next);
  /// Of the newest view that own_node has read, which it does after each of its writes too. They hold secrets. A reference
  /// ends at the next co_await.
  [[nodiscard]] const msg::cluster_facts& records() const { return records_; }
  /// The URLs of other members follow a renumbering that is in progress.
  void set_records(msg::cluster_facts next);
  /// The store may not be that of the cluster which `state` names.
  [[nodiscard]] bool is_enrolling() const { return join || commands.runs(command_kind::enrolment); }

  /// Raft id of this node; empty until consensus has spoken.
  [[nodiscard]] std::string own_raft_id() const;
  /// The raft id itself where nothing tells whose it is.
  [[nodiscard]] std::string to_consensus_id(const std::string& raft_id) const;
  /// Of the active, or of the leader while there is none; null: neither is known.
  [[nodiscard]] const msg::member_record* active_record(const msg::consensus_status& raw) const;
  /// Where that member's API was last; also while no state is served that has its record. Empty: not known.
  [[nodiscard]] std::string api_url_of(const std::string& raft_id) const;
  /// By which others know that member (base64), from the same places. Empty: not known.
  [[nodiscard]] std::string public_key_of(const std::string& raft_id) const;
  /// Whom this node was told of when it joined, or had noted.
  [[nodiscard]] const std::vector<join_member>& noted_members() const { return join ? join->members : seeds; }
  /// The configuration in effect here names this node.
  [[nodiscard]] bool is_inside() const;
  /// A member signed that this node was removed.
  [[nodiscard]] bool was_told_removed() const { return !removed_id.empty() && removed_id == own_raft_id(); }
  /// Whether a link to that member is up.
  [[nodiscard]] bool is_linked(const std::string& raft_id) const {
    const auto found = link_up.find(raft_id);
    return found != link_up.end() && found->second;
  }
  /// Release 0.1.0 does, which leaves its record as it is after a restart.
  [[nodiscard]] bool speaks_first_protocol(const std::string& raft_id) const {
    const auto link = protocols.find(raft_id);
    return link != protocols.end() && link->second == 1;
  }
  /// How often that member was started, as far as this one knows or noted.
  [[nodiscard]] std::uint64_t starts_of(const std::string& raft_id) const;

private:
  msg::members_info members_;
  bool has_members_ = false;
  msg::cluster_facts records_;
};

} // namespace holdfast::cluster
