// replay: applies committed entries to the object store and answers everybody who waits for one.
//
// A write is proposed under a context. Consensus tells at which index it was committed, and the write is
// answered when that index is applied here, never earlier. When leadership or this actor is lost, the answer
// says what is known: the write was surely not done, or its fate is unknown.
//
// A linearizable read waits until two things happened: a round that began after the read was asked named an
// index, and that index was applied. Reads that arrive while a round is out share the next one. That one
// begins when no round is out any more, or a millisecond after the last: between near members many reads
// share few rounds, and between distant ones a read takes one round trip instead of up to two.
//
// A large entry is applied on a thread of its own (store/large_entry.hpp). Later entries wait for it; all else goes on.
#pragma once

#include "actors/replay/change_feed.hpp"
#include "actors/replay/compaction_policy.hpp"
#include "actors/replay/secrets/secret_seal.hpp"
#include "actors/replay/start_progress.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/shared/state_verdict.hpp"
#include "actors/runtime/spare_nodes.hpp"
#include "messages/consensus.hpp"
#include "store/base_payload.hpp"
#include "store/large_entry.hpp"
#include "store/object_store.hpp"
#include "store/space/capacity.hpp"
#include "util/fatal.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

namespace holdfast::replay {

struct replay_config {
  msg::fatal_handler fatal;
  std::shared_ptr<change_feed> feed;
  msg::state_verdict_ptr verdict = std::make_shared<msg::state_verdict>();
  compaction_limits compaction;
  store_limits limits; ///< part of the format; tests alone use others
  /// A state_hash entry follows the first command after the last one by this.
  std::chrono::milliseconds hash_interval{10'000};
  /// What this node runs with; its root keys open the cluster's secrets. Empty, or answers null: it has none.
  std::function<msg::ha_state_ptr()> ha_state;
  /// Secrets stay so long in files of the log that were written before they were sealed; then the log is cut.
  std::chrono::milliseconds clear_text_life = std::chrono::minutes(10);
  /// Runs the work on a large entry. Empty: a new thread does; tests choose the moment.
  std::function<void(std::function<void()>)> run_apart;
  space::tracker_ptr tracker{};
};

using reclaim_atom = caf::atom_constant<caf::atom("reclaim")>;
/// Reads wait, and the last round may be old enough for another one.
using start_tick_atom = caf::atom_constant<caf::atom("start_tick")>;
using next_round_atom = caf::atom_constant<caf::atom("nextround")>;
using space_tick_atom = caf::atom_constant<caf::atom("space_tick")>;
/// The thread of a large entry is done.
using large_done_atom = caf::atom_constant<caf::atom("largedone")>;
/// Batches wait that came while a large entry was applied.
using next_batch_atom = caf::atom_constant<caf::atom("nextbatch")>;
/// The flag of reclaim_atom: the next step of what is under way; false: something began to wait.
using replay_self =
    msg::replay_group_actor::extend<caf::reacts_to<reclaim_atom, bool>, caf::reacts_to<next_round_atom>,
                                    caf::reacts_to<start_tick_atom>, caf::reacts_to<space_tick_atom>,
                                    caf::reacts_to<large_done_atom>, caf::reacts_to<next_batch_atom>>;

class replay_impl final : public runtime::counting_actor<replay_self::base> {
public:
  replay_impl(caf::actor_config& cfg, runtime::card_ptr card, replay_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  using write_promise = caf::typed_response_promise<msg::write_result>;
  using read_promise = caf::typed_response_promise<msg::read_result>;
  struct waiting_read {
    std::uint64_t index = 0; ///< once the round named one
    read_promise promise;
    bool began_as_active = false; ///< the store then named this node as the active one
  };

  // Proposals.
  write_promise write(const msg::transaction_ptr& transaction);
  void submit(const msg::transaction_ptr& transaction, write_promise promise, bool may_wait);
  void write_sealed(std::uint64_t key, const msg::transaction_ptr& wanted);
  void take_outcome(const raft::proposal_outcome& outcome);
  std::uint64_t propose(msg::entry_kind kind, const msg::byte_buffer& payload);
  write_promise open_gate(std::uint32_t format);
  void take_own_outcome(const raft::proposal_outcome& outcome);
  [[nodiscard]] std::string refusal() const;
  [[nodiscard]] std::string doubt() const;
  [[nodiscard]] bool active() const;

  // Entries.
  void load(const msg::state_image_ptr& image, std::uint64_t bytes, std::uint64_t last_index);
  void take_batch(const msg::apply_ptr& batch);
  void apply_waiting();
  void apply(const msg::apply_batch& batch);
  void apply_one(const raft::entry& entry, const msg::apply_batch& batch);
  void apply_command(std::uint64_t index, msg::transaction transaction);
  void begin_large(const raft::entry& entry, std::optional<msg::transaction> decoded);
  void end_large();
  void note_applied(std::uint64_t index, apply_result& outcome);
  void fail_entry(std::uint64_t index, std::uint8_t kind, msg::codec_error error, bool unknown_kind);
  void apply_cut(std::uint64_t index, const msg::compact_mark& mark, const msg::apply_batch& batch);
  void apply_activation(std::uint64_t index, const msg::activation& activation);
  void apply_gate(std::uint64_t index, const msg::version_gate& gate);
  void check_digest(std::uint64_t index, const msg::state_hash_mark& mark);
  void doubt_state(std::uint64_t index);
  void judged(std::uint64_t index, bool right);
  void answer_applied();
  void tell_changes();
  void tell_missed();
  void consider_cut();
  void consider_hash();

  // Secrets at rest (secrets/secret_seal.hpp).
  void open_secrets();
  [[nodiscard]] msg::view_ptr shown_view();
  [[nodiscard]] bool clear_texts_due();
  [[nodiscard]] bool clean_log();

  void reclaim();

  // Memory and disk space (replay_space.cpp).
  void tick_space();
  void refresh_space();
  [[nodiscard]] bool log_has_room_for(std::uint64_t bytes);
  [[nodiscard]] std::string admit(const msg::transaction& transaction, std::uint64_t bytes);
  void release_delayed();

  // After a start (replay_start.cpp).
  void begin_start(std::uint64_t committed);
  void tick_start();
  void confirm_start(std::uint64_t index);
  void follow_source(std::uint64_t end);
  void publish_phase();
  void save_if_revoking(const std::vector<msg::change>& changes);
  [[nodiscard]] bool replaying() const { return start_ && start_->phase() == msg::store_phase::replaying; }

  // Reads.
  read_promise read(msg::consistency how);
  void consider_round();
  void begin_round();
  void take_read(const raft::read_outcome& outcome);
  void serve_reads();

  void fail(std::string what, std::string advice);

  replay_config config_;
  object_store store_;
  secret_seal secrets_;
  bool told_locked_ = false;
  std::optional<std::chrono::steady_clock::time_point> clear_texts_since_; ///< as far as this life knows
  msg::consensus_actor consensus_;
  msg::log_writer_actor log_writer_;
  msg::role_info role_;
  msg::node_uid self_;              ///< role_.self, as activations name it
  std::string diverged_;            ///< not empty: this copy of the state is wrong and serves nobody
  std::uint64_t doubted_later_ = 0; ///< newest index at which it differed while an earlier doubt was open
  std::optional<start_progress> start_; ///< until the store has caught up
  bool loaded_ = false;
  bool dead_ = false;

  std::uint64_t next_context_ = 1;
  std::unordered_map<std::uint64_t, write_promise> sealed_; ///< of writers of secrets, by a number of its own
  std::unordered_map<std::uint64_t, write_promise> proposed_;  ///< by context
  std::unordered_map<std::uint64_t, write_promise> committed_; ///< by index
  runtime::spare_nodes<decltype(proposed_)> spare_;
  /// Index of the oldest view that was shown before old news was applied.
  std::optional<std::uint64_t> shown_early_;
  std::vector<msg::change> changes_;                                 ///< of the batch in hand
  std::vector<std::pair<write_promise, msg::write_result>> answers_; ///< of the same

  std::shared_ptr<large_entry> large_; ///< belongs to its thread until large_done_atom
  bool large_outdated_ = false;        ///< a snapshot was installed meanwhile
  std::deque<msg::apply_ptr> waiting_; ///< the batch of `large_`, and later ones

  std::vector<waiting_read> next_round_;
  std::map<std::uint64_t, std::vector<waiting_read>> rounds_; ///< that are out, by context
  std::chrono::steady_clock::time_point last_round_;          ///< when it began
  bool round_timer_ = false;                                  ///< a next_round_atom is on its way
  std::deque<waiting_read> confirmed_;

  struct charge {
    std::uint64_t log = 0;
    std::uint64_t memory = 0;
  };
  struct delayed_write {
    msg::transaction_ptr transaction;
    write_promise promise;
    std::chrono::steady_clock::time_point until;
  };
  std::deque<charge> charges_;        ///< of the writes in `proposed_` and `committed_`, oldest first
  charge in_flight_;                  ///< their sum
  std::deque<delayed_write> delayed_; ///< until the snapshot that is being written makes room in the log
  std::uint64_t logged_at_tick_ = 0;  ///< facts_.log_bytes
  std::uint64_t idle_ticks_ = 0;

  log_facts facts_;
  std::uint64_t cut_context_ = 0; ///< a compact entry of ours is on its way
  std::uint64_t cut_index_ = 0;   ///< last one applied
  std::uint64_t previous_cut_index_ = 0;
  bool out_of_memory_ = false; ///< batches wait meanwhile, and consensus hands out only so many
  std::uint64_t measured_at_ = 0; ///< store_state::bytes_added at the last refresh_space()
  std::uint64_t hash_context_ = 0;
  bool reclaiming_ = false; ///< the next step is on its way
  bool hash_due_ = false;   ///< commands were applied since the last state_hash entry
};

/// Starts it in the lane of its card. Any thread.
[[nodiscard]] msg::replay_group_actor start_replay(caf::actor_system& system, runtime::card_ptr card,
                                                   replay_config config);

} // namespace holdfast::replay
