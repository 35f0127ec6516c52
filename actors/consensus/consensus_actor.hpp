// consensus: owns the raft core and does what the core's outputs say, in their order (raft/core.hpp). The
// core decides everything about consensus. This actor adds the time, the wiring, and the rule who becomes
// active.
//
// Events that arrive together are stepped into one output, so one write to disk carries them all.
#pragma once

#include "actors/consensus/activation.hpp"
#include "actors/consensus/change_tracker.hpp"
#include "actors/consensus/commit_news.hpp"
#include "actors/consensus/digest_book.hpp"
#include "actors/consensus/held_entries.hpp"
#include "actors/consensus/link_rule.hpp"
#include "actors/consensus/own_health.hpp"
#include "actors/consensus/priority_rule.hpp"
#include "actors/consensus/proposal_indexes.hpp"
#include "actors/consensus/redundancy.hpp"
#include "actors/consensus/role_lines.hpp"
#include "actors/consensus/role_rules.hpp"
#include "actors/consensus/successor.hpp"
#include "actors/consensus/summary_book.hpp"
#include "actors/consensus/write_marker.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/runtime/shared/group_snapshot.hpp"
#include "messages/consensus.hpp"
#include "messages/files.hpp"
#include "messages/links.hpp"
#include "messages/standby.hpp"
#include "messages/vip.hpp"
#include "store/space/recovery.hpp"
#include "store/view_slot.hpp"
#include "util/fatal.hpp"

#include <raft/codec.hpp>
#include <raft/core.hpp>

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace holdfast::consensus {

/// What one life of the actor leaves to the next. No other actor sees it.
struct role_memory {
  raft::instant drained_until;
  past_moves moves;
  raft::node_id active;     ///< the last one known, until another member leads
  raft::cluster_id cluster; ///< in which it was
  std::string last_cause;
  msg::role_preferences preferences;
  raft::node_id removed; ///< this node's ID once its removal is committed; the daemon restores it from the disk
  change_tracker changes;
};

struct consensus_config {
  raft::limits limits;
  std::uint64_t seed = 0; ///< another one at every start
  bool observer = false;
  msg::fatal_handler fatal;
  msg::links_actor links; ///< hears of every change of the members; outlives restarts; may be null
  msg::vip_actor vip;     ///< hears the lease; lets go before a hand-over; outlives restarts; may be null
  msg::apply_gate_ptr gate = std::make_shared<msg::apply_gate>(); ///< of the process
  msg::view_slot_ptr newest = std::make_shared<msg::view_slot>(); ///< hears whether this node decides alone
  msg::supervising_links_actor digests; ///< carries them to the members; outlives restarts; may be null
  std::string version;                  ///< of this program
  /// The loop that serves clients adds one at each request_pulse. It stays 0 where that loop runs this actor too.
  std::shared_ptr<std::atomic<std::uint64_t>> request_turns = std::make_shared<std::atomic<std::uint64_t>>();
  std::shared_ptr<role_memory> memory = std::make_shared<role_memory>();
  msg::vip_clients_actor clients{}; ///< outlives restarts; may be null
  std::shared_ptr<runtime::group_snapshot> snapshot = std::make_shared<runtime::group_snapshot>();
  space::tracker_ptr tracker{};
};

using flush_atom = caf::atom_constant<caf::atom("flush")>;
using news_atom = caf::atom_constant<caf::atom("news")>;

/// The public interface and what the actor says to itself.
using consensus_self = msg::group_head_actor::extend<caf::reacts_to<flush_atom>, caf::reacts_to<news_atom>>;

class consensus_impl final : public runtime::counting_actor<consensus_self::base> {
public:
  consensus_impl(caf::actor_config& cfg, runtime::card_ptr card, consensus_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  using admin_promise = caf::typed_response_promise<msg::admin_result>;

  // Events in.
  void start(const msg::recovered_log& found);
  void tick();
  template <class Event>
  void step(Event&& event);
  void propose(std::uint64_t context, std::uint8_t kind, const raft::payload_ptr& payload);
  void propose_command(std::uint64_t context, const msg::transaction_ptr& wanted);
  void refuse_proposal(std::uint64_t context, const char* why, bool outdated = false);
  void receive_frame(const std::string& bytes);
  void take_peer(raft::node_id id, const msg::peer_actor& peer, std::uint8_t version);
  void take_link(raft::node_id id, msg::link_state state);
  admin_promise expect_outcome(std::uint64_t context);
  void take_applied(std::uint64_t index, const msg::activation& active);
  admin_promise change_members(const raft::membership_change& change);
  admin_promise hand_over_as_asked(raft::node_id target, std::uint64_t limit_ms, const msg::departure& detail);
  /// Takes what another part says of this member's health.
  template <class Value>
  void heed(Value& known, Value told);

  // The output, in the order of its fields.
  void flush();
  void send_messages(const std::vector<raft::message>& messages);
  void note_hand_over(const raft::message& message);
  void send_message(const raft::message& message, raft::output_encoder& encoder);
  void tell_commit_news();
  void persist(raft::output& out);
  void release_promises();
  void hand_entries_to_replay(std::vector<raft::entry> committed);
  void report_outcomes(raft::output& out);
  void report_reads(raft::output& out);
  void note_roles(const raft::output& out);
  void note_configs(const raft::output& out);
  void fetch_from_disk(const raft::output& out);
  void move_snapshots(const raft::output& out);
  void read_next_chunk();
  void take_chunk(const msg::snapshot_bytes_ptr& chunk);
  void fail(const std::string& why);

  // The active role.
  [[nodiscard]] activation_facts facts() const;
  void consider_activation();
  [[nodiscard]] raft::node_id successor(const std::vector<raft::node_id>* among) const;
  void tell_role();
  void tell_lease();
  void tell_readers();
  void tell_commit();
  void tell_commit_now();
  void transfer(std::uint64_t context, raft::node_id target, raft::duration limit, bool released);
  /// Has the virtual address taken off, then calls `then`. Waits while the address may still be on.
  void release_address(const std::function<void(bool released)>& then, bool late);
  void release_and_transfer(std::uint64_t context, raft::node_id target, raft::duration limit);
  void begin_transfer(std::uint64_t context, raft::node_id target, raft::duration limit);
  [[nodiscard]] raft::node_id vip_successor() const;
  [[nodiscard]] raft::node_id files_successor(std::vector<raft::node_id> able) const;
  [[nodiscard]] raft::node_id active_node() const; ///< nil: none; only with a core
  [[nodiscard]] bool holds_lease() const;          ///< only with a core
  [[nodiscard]] bool follows_silence() const;      ///< the leader is not heard any more; only with a core
  void tell_members();
  [[nodiscard]] msg::consensus_status status() const;
  [[nodiscard]] raft::instant now() const;

  // Health, here and on the others (consensus_health.cpp).
  /// Judges this member anew, and tells the others when that is due.
  void examine();
  [[nodiscard]] health_facts facts_of_health(raft::instant at) const;
  void announce_leaving(const std::string& cause, const std::string& figures, const std::string& user = {});
  void spread_digest();
  void take_digest(const std::string& from, const std::string& bytes);
  void take_unreached(const std::string& active);
  /// Responds once the other members know, so that the caller's next request cannot overtake the drain.
  admin_promise drain(std::uint32_t seconds);
  void confirm_drains();
  [[nodiscard]] std::uint32_t own_services() const;
  [[nodiscard]] std::optional<msg::member_digest> digest_of(raft::node_id member) const;
  [[nodiscard]] bool has_wrong_clock(raft::node_id member) const;
  [[nodiscard]] std::vector<successor_candidate> candidates() const;
  [[nodiscard]] std::optional<role_move> move_by_rules(bool activated) const;
  [[nodiscard]] bool hands_over_by_rule(const activation_facts& facts);
  /// Whether that member can do more than this one; true if nothing is known of it.
  [[nodiscard]] bool is_more_capable(raft::node_id member) const;
  [[nodiscard]] bool yields_to_priority(const activation_facts& facts);
  [[nodiscard]] std::string objection_to(raft::node_id target) const;
  void note_active();
  void take_disk_state(bool full, bool low);
  void tell_health(msg::consensus_status& into) const;
  void tell_redundancy(msg::consensus_status& into) const;
  [[nodiscard]] bool is_stalled(raft::node_id follower) const;
  [[nodiscard]] bool has_slow_elections() const;
  /// How long that follower has recently taken to store an entry, if that is slow; otherwise zero. Nil: the slowest voter.
  [[nodiscard]] raft::duration slow_write_time(raft::node_id follower) const;
  [[nodiscard]] bool lacks_space_for_writes() const;
  void compare_capacities();
  void limit_replication();
  /// Why this member cannot hold the data; empty: it can.
  [[nodiscard]] std::string shortage() const;
  [[nodiscard]] bool is_too_small(const msg::member_digest& digest) const;
  [[nodiscard]] std::uint64_t wanted_snapshot() const;
  void describe_followers(runtime::actor_state& out) const;
  [[nodiscard]] std::uint64_t unheard_members() const;

  // The view of members and links (consensus_view.cpp). Only with a core, but for take_summaries().
  [[nodiscard]] msg::link_summary link_to(raft::node_id member, bool heard) const;
  [[nodiscard]] msg::member_summary own_summary() const;
  [[nodiscard]] cluster_view view() const;
  /// Every member that could take over would return the role by rule R15.
  [[nodiscard]] bool has_best_links() const;
  void spread_view();
  void judge_links(const cluster_view& known);
  [[nodiscard]] std::optional<announcement> announcement_of(raft::node_id member) const;
  void track_changes();
  void take_summaries(const std::string& bytes);
  /// In entries.
  [[nodiscard]] std::uint64_t lag_of(const raft::peer_status& follower) const;

  consensus_config config_;
  std::optional<raft::core> core_;
  raft::output out_;
  bool flush_pending_ = false;
  held_entries held_entries_;
  proposal_indexes proposal_indexes_;
  raft::index_t found_last_; ///< end of the log when this life began
  commit_news commit_news_;
  bool news_pending_ = false;
  bool dead_ = false;

  msg::log_writer_actor log_writer_;
  msg::replay_group_actor replay_;
  msg::role_observer_actor observer_of_role_;
  struct peer_face {
    msg::peer_actor actor;
    std::uint8_t version = raft::protocol_version; ///< of raft messages, that the member reads
  };
  std::unordered_map<raft::node_id, peer_face> peers_;
  std::unordered_map<raft::node_id, raft::instant> linked_at_; ///< when each member's link last came up
  std::deque<raft::snapshot_chunk> chunks_; ///< to be sent; the log's writer is reading the first
  raft::instant chunk_asked_;

  // Promises to other members, kept until what they promise is durable.
  struct held_promises {
    std::uint64_t sequence = 0;
    std::vector<raft::message> messages;
  };
  std::deque<held_promises> held_;
  std::uint64_t issued_ = 0;
  std::uint64_t durable_ = 0;

  msg::node_uid self_;     ///< as activations name this node
  msg::activation active_; ///< applied last
  std::optional<raft::term_t> activation_proposed_;
  msg::actor_health actors_;
  std::string diverged_; ///< why replay's state cannot be trusted; empty: it can
  bool disk_full_ = false;
  bool low_space_ = false;
  space::standing space_;
  bool suspended_ = false;         ///< see space::suspends_replication()
  bool takes_no_entries_ = false;  ///< as the core was told
  bool deletions_only_ = false; ///< as replay was told
  progress_tracker progress_;
  msg::vip_fitness vip_;
  msg::files_fitness files_;
  msg::lease_state lease_told_;
  int vacating_ = 0;   ///< transfers that wait for clients to leave the virtual IP
  int letting_go_ = 0; ///< transfers that wait for the address to be taken off
  raft::instant hand_over_until_;
  std::optional<raft::term_t>
      moved_for_files_;           ///< in which leadership was last handed over for missing content
  raft::instant rest_from_files_; ///< until then it is not done again, whatever the term
  raft::instant rest_from_full_;  ///< until then the role is not handed over for room again
  raft::instant next_role_refresh_;
  role_lines role_lines_;
  write_marker marker_{*card()};
  raft::term_t handed_term_;  ///< the last one that began with a hand-over
  bool silence_told_ = false; ///< in the last role_info
  raft::index_t commit_told_; ///< to the log's writer
  raft::instant next_commit_telling_;

  std::uint64_t request_turns_ = 0; ///< as last seen
  own_health health_;
  digest_book digests_;
  summary_book summaries_;
  std::vector<msg::link_row> measured_links_;
  link_verdict link_verdict_;
  lapse_counter lapses_;
  msg::member_digest own_;
  msg::member_digest digest_told_;
  raft::instant next_digest_;
  struct pending_drain {
    raft::instant began;
    admin_promise response;
  };
  std::deque<pending_drain> pending_drains_; ///< oldest first; each waits at most digest_book::fresh_for
  std::string own_figures_;                  ///< of own_.illness
  raft::instant ill_since_;                  ///< of own_.illness
  std::string leaving_figures_;              ///< of own_.leaves_for
  std::string leaving_user_;
  raft::instant leaving_since_; ///< when writes stopped
  raft::instant leaving_until_;
  raft::term_t leaving_term_;
  raft::term_t attempt_term_; ///< of the last hand-over by a rule
  priority_rule priority_;
  raft::term_t priority_term_; ///< of priority_
  raft::instant rest_from_rules_;
  std::vector<msg::part_fault> faults_; ///< own_.faults with their reasons
  msg::host_vitals host_;
  raft::instant vip_heard_;
  std::uint32_t listener_failures_ = 0;
  msg::listener_faults listener_faults_;
  raft::node_id unreached_;
  raft::instant unreached_until_;

  // Contexts of our own have the top bit set; replay's do not.
  std::uint64_t next_context_ = own_context_bit;
  std::map<std::uint64_t, admin_promise> admin_;
  static constexpr std::uint64_t own_context_bit = std::uint64_t{1} << 63U;
};

/// Starts it in the lane of its card. Any thread.
[[nodiscard]] msg::group_head_actor start_consensus(caf::actor_system& system, runtime::card_ptr card,
                                                    consensus_config config);

} // namespace holdfast::consensus
