// log_writer: the one thread that touches the log and the node's metadata (architecture §2). Runs detached.
//
// Requests queue up while one fdatasync runs. The next round performs them all and syncs once (group commit).
// An error of a write or sync ends the process through the fatal handler: nothing is answered and nothing is
// tried again. The allocator meets a full disk before anything is written: the request waits, consensus is
// told and stops accepting until there is room again.
//
// A worker writes the bases, one at a time and in the order of their cuts. A base that meets a full disk is
// tried again until it stands, or until a later or received one makes it needless.
#pragma once

#include "actors/replay/log/log_disk.hpp"
#include "actors/replay/log/log_reserve.hpp"
#include "actors/replay/log/snapshot_job.hpp"
#include "actors/runtime/bulk_pace.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/lane.hpp"
#include "actors/runtime/latency_buckets.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/runtime/time_histogram.hpp"
#include "messages/standby.hpp"
#include "store/space/capacity.hpp"

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::replay {

struct log_writer_config {
  wal::file_system* fs = nullptr; ///< borrowed
  disk_layout where;
  first_identity first;
  wal::log_options options;
  raft::limits limits;
  msg::fatal_handler fatal;
  /// The lane of consensus, if the writer may run it on the spot after a sync (actors/runtime/lane.hpp); else null.
  runtime::lane* core = nullptr;
  /// Free bytes of the file system the log is on; empty: not looked at. Below the floor nothing new is
  /// accepted, so that a write is refused as surely not done and none is caught in the middle. It is asked after
  /// each sync; while more than 1 GiB is free above the floor, only after one in 100 ms.
  std::function<std::uint64_t()> free_bytes;
  /// Counts how long each sync took; outlives restarts.
  std::shared_ptr<runtime::time_histogram> syncs = std::make_shared<runtime::time_histogram>();
  std::uint64_t free_floor = std::uint64_t{16} << 20;
  std::chrono::milliseconds full_limit{10'000}; ///< then a full disk is fatal; 0: never
  std::chrono::milliseconds full_retry{200};
  /// Puts a damaged `wal/` out of the way and leaves an empty one, if other members can give its content
  /// back; empty: not possible here. Answers with where it went, or with why it stays (`done` false).
  struct aside {
    bool done = false;
    std::string text;
  };
  std::function<aside()> set_aside;
  /// What a change of role does to the log, before it is opened; on the writer's thread. An empty string, or what failed: then
  /// the actor ends, and its next life tries again. Empty: nothing is to be done.
  std::function<std::string()> before_open;
  /// How long a base that met a full disk waits until it is tried again.
  std::chrono::milliseconds base_retry{5'000};
  /// Writes a base: calls run(job) and later done(), on any thread. Empty: each job gets a thread of its own.
  /// Tests set it to stay on their own thread.
  std::function<void(snapshot_job& job, const std::function<void()>& done)> run_job;
  /// For metrics, which are read also while the writer waits for the disk.
  std::shared_ptr<runtime::latency_buckets> sync_latencies = std::make_shared<runtime::latency_buckets>();
  /// Shared with all other bulk work of the process.
  std::shared_ptr<runtime::bulk_pace> pace = std::make_shared<runtime::bulk_pace>();
  /// Its ceiling is raised to what had taken effect in the last life. Null: this life follows another node.
  msg::apply_gate_ptr gate;
  /// With a reserve, the log goes on below `free_floor` so that deletions work, and consensus is told that space is low.
  std::shared_ptr<log_reserve> reserve;
  space::tracker_ptr tracker{};
  std::function<void()> on_space_returned{}; ///< may block; may be empty
};

using flush_atom = caf::atom_constant<caf::atom("flush")>;
using space_atom = caf::atom_constant<caf::atom("space")>;
using hint_atom = caf::atom_constant<caf::atom("hint")>;
using reclaim_atom = caf::atom_constant<caf::atom("reclaim")>;
using base_atom = caf::atom_constant<caf::atom("base")>;
using job_atom = caf::atom_constant<caf::atom("job")>;
using finished_job = std::shared_ptr<snapshot_job>;

} // namespace holdfast::replay

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::replay::finished_job)

namespace holdfast::replay {

/// The public interface and what the actor says to itself.
using log_writer_self =
    msg::log_source_actor::extend<caf::reacts_to<flush_atom>, caf::reacts_to<hint_atom>,
                                  caf::reacts_to<space_atom>, caf::reacts_to<reclaim_atom>,
                                  caf::reacts_to<base_atom>, caf::reacts_to<job_atom, finished_job>>;

class log_writer_impl final : public runtime::counting_actor<log_writer_self::base> {
public:
  log_writer_impl(caf::actor_config& cfg, runtime::card_ptr card, log_writer_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;

private:
  /// A cut whose base is not on disk yet.
  struct awaited_base {
    std::uint64_t index = 0;
    msg::frame_ptr encoded_config;
    /// Keeps old versions of changed objects in memory until the base is written.
    snapshot_ptr state;
    std::uint64_t room_wanted = 0; ///< free bytes without which it is not tried again
    bool failure_told = false;
  };

  void open();
  bool begin_anew(const std::string& damage);
  void take(const msg::persist_ptr& request);
  void flush();
  [[nodiscard]] std::string perform_waiting();
  [[nodiscard]] std::string short_of_space();
  [[nodiscard]] bool gives_up_waiting() const;
  void watch_space();
  void check_space();
  void met_full_disk(const std::string& what);
  void await_base(std::uint64_t index, const msg::frame_ptr& encoded_config, const msg::view_ptr& view);
  void begin_next_base();
  void try_base_later();
  void base_met_full_disk(const std::string& what);
  void throw_away(std::unique_ptr<wal::base_writer> writer);
  void base_written(snapshot_job& job);
  void reclaim();
  void make_room(std::uint64_t wanted);
  void measure_disk() const;
  void read_log(const raft::log_read& wanted);
  void send_chunk(const raft::snapshot_meta& meta, std::uint64_t offset, std::uint64_t length,
                  const msg::peer_actor& peer);
  void store_chunk(const msg::snapshot_bytes& chunk);
  [[nodiscard]] bool begin_receiving(const raft::snapshot_meta& meta);
  /// A standby takes what its active node sends, or leaves the stream.
  [[nodiscard]] bool chooses_snapshots() const { return config_.tracker && config_.gate; }
  void drop_partial_snapshot();
  void discard_log();
  [[nodiscard]] bool skip_waiting_entries();
  [[nodiscard]] bool has_room_for(const raft::persist_request& request);
  void install(const raft::snapshot_meta& meta, bool keep);
  void schedule_hint();
  void hint_due();
  void take_base(const finished_job& job);
  void save_hint();
  [[nodiscard]] bool save_commit();
  /// See msg::log_source_actor (log_writer_streams.cpp).
  [[nodiscard]] msg::log_piece_ptr stream_entries(std::uint64_t from, std::uint64_t most_bytes);
  [[nodiscard]] msg::base_piece_ptr base_file_piece(std::uint64_t generation, std::uint64_t offset,
                                                    std::uint64_t most_bytes);
  /// `written`: what the last sync made durable, in log order.
  void tell_synced(std::vector<raft::entry> written = {});
  [[nodiscard]] bool good(const wal::status& status, const char* doing);
  void die(msg::exit_code code, std::string what, std::string advice);

  log_writer_config config_;
  std::unique_ptr<log_disk> disk_;
  std::shared_ptr<std::atomic<bool>> ended_ = std::make_shared<std::atomic<bool>>(false);
  std::unique_ptr<wal::base_receiver> receiver_;
  std::optional<raft::snapshot_meta> announced_; ///< what the core wants; other chunks are dropped
  bool declined_ = false;                        ///< `announced_` is not being received
  msg::consensus_actor consensus_;
  msg::replay_group_actor replay_;

  std::deque<awaited_base> awaited_; ///< the front one is being written, or waits for entries or for room
  bool base_running_ = false;        ///< a job is out; after an install not the front one's any more
  bool base_retry_pending_ = false;
  std::deque<msg::persist_ptr> waiting_;
  std::vector<caf::actor_addr> synced_watchers_;
  bool flush_pending_ = false;
  bool hint_pending_ = false;
  bool postpones_hint_ = false;
  bool base_requeued_ = false;
  bool has_freed_ = false; ///< files were dropped whose space may not show as free yet
  std::string low_space_; ///< why only deletions are accepted; empty: all writes are
  std::optional<std::chrono::steady_clock::time_point> full_since_;
  std::chrono::steady_clock::time_point room_until_; ///< so long the last look at the free bytes holds
  std::chrono::steady_clock::duration last_sync_{0}; ///< of entries
  std::chrono::steady_clock::time_point last_sync_end_;
  std::uint64_t syncs_ = 0;
  std::uint64_t longest_sync_us_ = 0;
  bool dead_ = false; ///< the fatal handler was called: do nothing any more
};

/// Starts it on a thread of its own. Any thread.
[[nodiscard]] msg::log_source_actor start_log_writer(caf::actor_system& system, runtime::card_ptr card,
                                                     log_writer_config config);

} // namespace holdfast::replay
