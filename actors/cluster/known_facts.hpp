// What is known of this node and its cluster: the one thing that all parts of the cluster share. Every member
// has one part that sets it, which is named beside it; the others read. Loop thread only.
#pragma once

#include "actors/cluster/cluster_config.hpp"
#include "actors/cluster/enrolment/enrolment_step.hpp"
#include "store/cluster_records.hpp"

#include <map>

namespace holdfast::cluster {

struct known_facts {
  explicit known_facts(const loaded_facts& from);

  msg::ha_state_ptr state;    ///< what this node runs with, never null (own_files)
  msg::role_info role;        ///< as consensus said last (cluster)
  msg::cluster_facts records; ///< the replicated ones, as applied here; hold secrets (upkeep)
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
  enrolment_progress enrolment;   ///< (enrolment, join)
  bool newcomers_wait = false; ///< what they would be judged by is changing: nobody is taken in (format_gate)
  std::uint64_t backup_made_ms = 0;                  ///< see backup_record (upkeep)
  std::map<std::string, std::string> vip_interfaces; ///< by entry of ExtraVirtAddrs (own_addresses)
  bool closed = false;                               ///< nothing more begins (cluster)

  /// Copied by a task while the files, the log and these facts disagree about who this node is. If the actor exits then,
  /// the daemon restarts, because only its start-up can complete or undo such a change.
  const std::shared_ptr<void> changing_identity = std::make_shared<int>();

  /// The configuration in effect; null while consensus has not spoken in its present life.
  /// It can become null during any co_await, so copy the pointer first or check it again.
  [[nodiscard]] const msg::members_ptr& members() const { return members_.get(); }
  void set_members(msg::members_ptr next) { members_.set(std::move(next)); }
  /// Returns with the next configuration, at `until`, or when the node ends.
  boost::asio::awaitable<void> members_changed(std::chrono::steady_clock::time_point until) {
    return members_.changed(members_.version(), until);
  }
  /// Whoever waits for one of these facts goes on, and sees that the node ends.
  void close();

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
  [[nodiscard]] const std::vector<join_member>& noted_members() const {
    const auto* under_way = enrolment.join();
    return under_way != nullptr ? under_way->members : seeds;
  }
  /// The configuration in effect here names this node.
  [[nodiscard]] bool is_inside() const;
  /// A member signed that this node was removed.
  [[nodiscard]] bool was_told_removed() const { return !removed_id.empty() && removed_id == own_raft_id(); }
  /// Whether a link to that member is up.
  [[nodiscard]] bool is_linked(const std::string& raft_id) const {
    const auto found = link_up.find(raft_id);
    return found != link_up.end() && found->second;
  }
  /// How often that member was started, as far as this one knows or noted.
  [[nodiscard]] std::uint64_t starts_of(const std::string& raft_id) const;

private:
  runtime::watched_value<msg::members_ptr> members_;
};

} // namespace holdfast::cluster
