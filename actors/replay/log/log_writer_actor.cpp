#include "actors/replay/log/log_writer_actor.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::replay {

namespace {

using std::chrono::steady_clock;

constexpr auto hint_delay = std::chrono::milliseconds(200);
constexpr auto longest_hint_delay = std::chrono::seconds(15);

void note_space_returned() {
  msg::resolve_error("log_space");
  msg::log_line("log_space").with("full", false).info();
}

std::uint64_t bytes_of(const std::vector<raft::entry>& entries) {
  std::uint64_t bytes = 0;
  for (const auto& entry : entries)
    bytes += raft::payload_size(entry);
  return bytes;
}

} // namespace

log_writer_impl::log_writer_impl(caf::actor_config& cfg, runtime::card_ptr card, log_writer_config config)
    : counting_actor(cfg, std::move(card)), config_(std::move(config)) {}

log_writer_impl::behavior_type log_writer_impl::make_behavior() {
  using namespace msg;
  return {
      [this](attach_atom, const group_wiring_ptr& group) {
        consensus_ = group->consensus;
        replay_ = group->replay;
        open();
        if (config_.reserve)
          send(this, space_atom::value);
      },
      [this](persist_atom, const persist_ptr& request) { take(request); },
      [this](commit_atom, std::uint64_t index, std::uint64_t term) {
        if (disk_)
          disk_->note_commit({{index}, {term}});
        schedule_hint();
      },
      [this](save_atom) { return save_commit(); },
      [this](readlog_atom, const raft::log_read& wanted) {
        if (!dead_)
          read_log(wanted);
      },
      [this](snapshot_atom, std::uint64_t index, const frame_ptr& encoded_config, const view_ptr& view) {
        if (!dead_)
          await_base(index, encoded_config, view);
      },
      [this](chunk_atom, const raft::snapshot_meta& meta, std::uint64_t offset, std::uint64_t length,
             const msg::peer_actor& peer) {
        if (!dead_)
          send_chunk(meta, offset, length, peer);
      },
      [this](chunk_atom, const snapshot_bytes_ptr& chunk) {
        if (!dead_)
          store_chunk(*chunk);
      },
      [this](install_atom, const raft::snapshot_meta& meta, bool keep) {
        if (!dead_)
          install(meta, keep);
      },
      [this](digests_atom, std::uint64_t index) {
        auto digest = disk_ ? disk_->digest(index) : log_digest{};
        digest.syncs = syncs_;
        digest.longest_sync_us = longest_sync_us_;
        return digest;
      },
      [this](stream_atom, std::uint64_t from, std::uint64_t most_bytes) {
        return stream_entries(from, most_bytes);
      },
      [this](basefile_atom, std::uint64_t generation, std::uint64_t offset, std::uint64_t most_bytes) {
        return base_file_piece(generation, offset, most_bytes);
      },
      [this](synced_atom, const caf::actor& watcher) {
        if (std::find(synced_watchers_.begin(), synced_watchers_.end(), watcher.address()) !=
            synced_watchers_.end())
          return;
        synced_watchers_.push_back(watcher.address());
        tell_synced();
      },
      [this](flush_atom) { flush(); },
      [this](hint_atom) { hint_due(); },
      [this](space_atom) { watch_space(); },
      [this](reclaim_atom) { reclaim(); },
      [this](base_atom) {
        base_retry_pending_ = false;
        begin_next_base();
      },
      [this](job_atom, const finished_job& job) { take_base(job); },
  };
}

void log_writer_impl::open() {
  card()->set_activity("opening the log");
  for (const auto* event : {"log_space", "snapshot_failed"}) // of the previous instance
    msg::resolve_error(event);
  while (config_.reserve && config_.reserve->release()) { // recovery may need the space
  }
  const auto failed = config_.before_open ? config_.before_open() : std::string();
  if (!failed.empty()) {
    msg::log_line("log_not_changed").with("reason", failed).error();
    return quit(caf::make_error(caf::sec::runtime_error, failed));
  }
  auto result = log_disk::open(*config_.fs, config_.where, config_.first, config_.options, config_.limits);
  if (const auto* refused = std::get_if<disk_refusal>(&result);
      refused != nullptr && refused->others_can_help) {
    if (begin_anew(refused->what))
      result = log_disk::open(*config_.fs, config_.where, config_.first, config_.options, config_.limits);
  }
  if (const auto* refused = std::get_if<disk_refusal>(&result))
    return die(refused->code, refused->what, refused->advice);
  config_.first.from_others = false;
  auto& opened = std::get<log_disk::opened>(result);
  for (const auto& note : opened.notes)
    msg::log_line("log_recovered").with("note", note).warn();
  disk_ = std::move(opened.disk);
  measure_disk();
  if (config_.gate) // before the store can be read: by the ceiling other threads tell whether it is whole
    config_.gate->raise_ceiling(opened.found->commit.value);
  send(replay_, msg::recovered_atom::value, opened.found->commit.value);
  // The state before the entries: replay must stand on its base when the first entry reaches it.
  send(replay_, msg::snapshot_atom::value, msg::state_image_ptr(opened.state), disk_->log().base().file_bytes,
       disk_->log().last_index().value);
  send(consensus_, msg::recovered_atom::value, opened.found);
  save_hint();
  reclaim(); // files that the last run set aside and did not finish deleting
}

/// Puts the damaged log aside and begins an empty one, which the other members fill (WAL-07). The damaged
/// files are kept for people to look at and never served.
bool log_writer_impl::begin_anew(const std::string& damage) {
  if (!config_.set_aside)
    return false;
  const auto aside = config_.set_aside();
  msg::log_line("log_damaged")
      .with("what", damage)
      .with("set_aside", aside.done)
      .with(aside.done ? "kept_in" : "reason", aside.text)
      .critical();
  config_.first.from_others = aside.done;
  return aside.done;
}

void log_writer_impl::take(const msg::persist_ptr& request) {
  waiting_.push_back(request);
  // flush() runs after the messages that are in the mailbox already. So requests that queued up during the
  // last sync share the next one.
  if (!std::exchange(flush_pending_, true))
    send(this, flush_atom::value);
}

void log_writer_impl::flush() {
  flush_pending_ = false;
  if (dead_ || (waiting_.empty() && !full_since_))
    return;
  auto full = perform_waiting();
  if (!base_retry_pending_)
    begin_next_base(); // its cut may have been among them
  if (dead_)
    return;
  if (config_.reserve)
    check_space();
  else if (full.empty())
    full = short_of_space();
  if (!full.empty() && gives_up_waiting())
    waiting_.clear();
  if (!full.empty())
    return met_full_disk(full);
  if (!full_since_)
    return;
  full_since_.reset();
  if (low_space_.empty())
    note_space_returned();
  send(consensus_, msg::full_atom::value, false, low_space_);
}

// A standby has acknowledged none of them. It connects again, and may then get a snapshot in their place.
bool log_writer_impl::gives_up_waiting() const {
  const auto truncates = [](const msg::persist_ptr& request) { return request->truncate_from.has_value(); };
  return config_.tracker && !chooses_snapshots() && full_since_ && clock().now() - *full_since_ > std::chrono::seconds(5) &&
         std::ranges::none_of(waiting_, truncates);
}

void log_writer_impl::watch_space() {
  measure_disk();
  check_space();
  if (low_space_.empty() && !full_since_)
    config_.reserve->refill();
  if (declined_ && !dead_) {
    declined_ = announced_ && disk_->lacks(*announced_);
    if (declined_)
      store_chunk({*announced_, 0, {}});
  }
  if (config_.tracker)
    config_.tracker->set_snapshot_trouble(!low_space_.empty() && !awaited_.empty() && awaited_.front().failure_told, declined_);
  delayed_send(this, std::chrono::milliseconds(500), space_atom::value);
}

void log_writer_impl::check_space() {
  auto shortage = short_of_space();
  if (!shortage.empty()) {
    make_room(2 * config_.free_floor);
    shortage = short_of_space();
  }
  if (shortage.empty() == low_space_.empty())
    return;
  low_space_ = std::move(shortage);
  if (low_space_.empty() && config_.on_space_returned)
    config_.on_space_returned();
  measure_disk();
  if (full_since_)
    return;
  if (low_space_.empty())
    note_space_returned();
  else
    msg::log_line("log_space").with("full", true).with("reason", low_space_).raise();
  send(consensus_, msg::full_atom::value, false, low_space_);
}

// Performs every request that waits, with one sync for all. Returns what the allocator said if the disk is
// full.
std::string log_writer_impl::perform_waiting() {
  std::uint64_t performed = 0;
  std::uint64_t bytes = 0;
  bool has_entries = false;
  std::string full;
  std::vector<raft::entry> written;
  card()->set_activity("writing the log");
  while (!waiting_.empty()) {
    const auto outcome = has_room_for(*waiting_.front())
                             ? disk_->perform(*waiting_.front())
                             : wal::error{wal::error_kind::no_space, 0, "no space left for the log"};
    if (!outcome && outcome.failure().kind == wal::error_kind::no_space) {
      // A standby never discards its log, so it needs the other half for the snapshot with which it returns.
      if (config_.reserve &&
          (chooses_snapshots() ? config_.reserve->release() : config_.reserve->release_down_to_half()))
        continue;
      full = outcome.failure().what;
      break;
    }
    if (!good(outcome, "writing the log"))
      return {};
    const auto& request = *waiting_.front();
    performed = request.sequence;
    bytes += bytes_of(request.entries);
    has_entries = has_entries || !request.entries.empty();
    if (request.truncate_from)
      written.clear();
    if (!synced_watchers_.empty())
      written.insert(written.end(), request.entries.begin(), request.entries.end());
    waiting_.pop_front();
  }
  if (performed == 0)
    return full;
  const auto began = steady_clock::now();
  card()->set_activity("syncing the log");
  if (!good(disk_->sync(), "syncing the log"))
    return {};
  ++syncs_;
  const auto ended = steady_clock::now();
  config_.sync_latencies->add(ended - began);
  config_.pace->synced(clock().now(), ended - began, bytes);
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(ended - began).count();
  config_.syncs->add(static_cast<std::uint64_t>(took));
  longest_sync_us_ = std::max(longest_sync_us_, static_cast<std::uint64_t>(took));
  tell_synced(std::move(written));
  {
    const runtime::lane::visit visit(config_.core, !has_waiting_messages());
    send(consensus_, msg::persisted_atom::value, performed);
  }
  if (has_entries) {
    last_sync_ = ended - began;
    last_sync_end_ = ended;
  }
  schedule_hint();
  return full;
}

// With copy on write, the zeros in the log file hold no space for an entry, and an entry that is half written is fatal.
bool log_writer_impl::has_room_for(const raft::persist_request& request) {
  constexpr std::uint64_t for_metadata = std::uint64_t{4} << 20;
  if (request.entries.empty() || !config_.reserve || !config_.reserve->copies_on_write())
    return true;
  return clock().now() < room_until_ || config_.free_bytes() >= 2 * bytes_of(request.entries) + for_metadata;
}

std::string log_writer_impl::short_of_space() {
  // Should others fill so much in so short a time, the allocator still refuses before anything is written.
  constexpr std::uint64_t plenty = std::uint64_t{1} << 30;
  constexpr auto plenty_lasts = std::chrono::milliseconds(100);
  const auto now = clock().now();
  if (!config_.free_bytes || (!full_since_ && now < room_until_))
    return {};
  if (auto inodes = config_.reserve ? config_.reserve->inode_shortage() : ""; !inodes.empty())
    return inodes;
  // Twice the floor to come back, so that the state does not flap at the edge.
  const auto wanted = full_since_ || !low_space_.empty() ? config_.free_floor * 2 : config_.free_floor;
  const auto there = config_.free_bytes();
  room_until_ = there > wanted + plenty ? now + plenty_lasts : now;
  if (there >= wanted)
    return {};
  return "no space left for the log: " + std::to_string(there) + " bytes free, " + std::to_string(wanted) +
         " needed";
}

void log_writer_impl::met_full_disk(const std::string& what) {
  make_room(2 * config_.free_floor);
  const auto now = clock().now();
  if (!full_since_) {
    full_since_ = now;
    msg::log_line("log_space").with("full", true).with("reason", what).raise();
    send(consensus_, msg::full_atom::value, true, what);
  }
  if (config_.full_limit.count() != 0 && now - *full_since_ >= config_.full_limit)
    return die(
        msg::exit_code::disk_full, what,
        "free disk space on the file system of the base root and start again; nothing acknowledged is lost");
  flush_pending_ = true;
  delayed_send(this, config_.full_retry, flush_atom::value);
}

// Entries for this node's own applier are read at once. Entries for a member that is behind wait for their
// turn, so that clients which write now do not wait longer.
void log_writer_impl::read_log(const raft::log_read& wanted) {
  const bool bulk = !wanted.for_peer.is_nil();
  if (const auto rest = bulk ? config_.pace->wait(clock().now()) : runtime::bulk_pace::duration{};
      rest.count() > 0)
    return delayed_send(this, rest, msg::readlog_atom::value, wanted);
  auto entries = disk_->read(wanted);
  if (!entries)
    return die(msg::exit_code::state_damaged, entries.failure().what,
               "the corruption is assessed at the next start; see holdfast wal check");
  if (bulk)
    config_.pace->moved(clock().now(), bytes_of(*entries));
  send(consensus_, msg::entries_atom::value,
       std::make_shared<const raft::ev::log_entries>(
           raft::ev::log_entries{wanted.for_peer, wanted.first, std::move(*entries)}));
}

// Saving the hint costs a sync, for which writes wait. On a slow disk it follows every fifth sync instead of every one.
void log_writer_impl::schedule_hint() {
  if (std::exchange(hint_pending_, true))
    return;
  const auto delay = std::clamp<steady_clock::duration>(4 * last_sync_, hint_delay, longest_hint_delay);
  delayed_send(this, std::chrono::ceil<std::chrono::milliseconds>(delay), hint_atom::value);
}

void log_writer_impl::hint_due() {
  hint_pending_ = false;
  const auto has_cut = [](const msg::persist_ptr& request) {
    return std::ranges::count(request->entries, static_cast<std::uint8_t>(msg::entry_kind::compact), &raft::entry::kind) > 0;
  };
  const bool compacts = !dead_ && !full_since_ && !base_retry_pending_ && !waiting_.empty() &&
                        (std::ranges::any_of(waiting_, has_cut) || !disk_->log().pending_cuts().empty());
  if (std::exchange(postpones_hint_, false) || (compacts && 4 * last_sync_ > hint_delay))
    return schedule_hint();
  save_hint();
}

// A cut takes four syncs, and installing its base two. A write that waited for both and for the hint would make a slow disk look
// stalled (rule R4). So the base goes behind the flush that is queued, and the next hint is postponed.
void log_writer_impl::take_base(const finished_job& job) {
  if (flush_pending_ && !std::exchange(base_requeued_, true))
    return send(this, job_atom::value, job);
  base_requeued_ = false;
  postpones_hint_ = 4 * last_sync_ > hint_delay;
  base_written(*job);
}

void log_writer_impl::save_hint() {
  hint_pending_ = false;
  card()->set_activity("syncing the log's metadata");
  if (!dead_)
    (void)good(disk_->save_hint(), "saving the synced index");
}

bool log_writer_impl::save_commit() {
  if (dead_ || !disk_)
    return false;
  flush(); // an index is saved only after its entry
  save_hint();
  return !dead_ && disk_->is_commit_saved();
}

// An orderly end leaves the hint at the end of the log. Then the next start can tell a torn write from rot
// everywhere.
void log_writer_impl::abandon() {
  *ended_ = true;
  awaited_.clear(); // a job that still runs keeps this actor, and must not keep old states with it
  if (disk_)
    save_hint();
  consensus_ = nullptr; // the three hold one another: dead actors must let go or are never freed
  replay_ = nullptr;
}

bool log_writer_impl::good(const wal::status& status, const char* doing) {
  if (status)
    return true;
  die(msg::exit_code::log_io, std::string(doing) + ": " + status.failure().what,
      "check the disk and the kernel log, then start again; what was acknowledged is on disk");
  return false;
}

void log_writer_impl::die(msg::exit_code code, std::string what, std::string advice) {
  dead_ = true;
  waiting_.clear();
  config_.fatal({code, std::move(what), std::move(advice)});
}

msg::log_source_actor start_log_writer(caf::actor_system& system, runtime::card_ptr card,
                                       log_writer_config config) {
  return system.spawn<log_writer_impl, caf::detached>(std::move(card), std::move(config));
}

} // namespace holdfast::replay
