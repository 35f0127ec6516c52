// The part of log_writer that deals with bases: written at a cut, and sent to a member.
#include "actors/replay/log/log_writer_actor.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "util/file_systems.hpp"
#include "util/log_line.hpp"

#include <utility>

namespace holdfast::replay {

namespace {

constexpr auto reclaim_pause = std::chrono::milliseconds(20);

} // namespace

void log_writer_impl::await_base(std::uint64_t index, const msg::frame_ptr& encoded_config,
                                 const msg::view_ptr& view) {
  if (auto state = std::dynamic_pointer_cast<const state_snapshot>(view))
    awaited_.push_back({index, encoded_config, std::move(state)});
  begin_next_base();
}

// Bases are written one at a time and in the order of their cuts, so that the members' files stay equal. A base
// that met a full disk gives way to a later one, which deletions may have made smaller.
void log_writer_impl::begin_next_base() {
  // A member that catches up applies what the leader says is committed, also what still waits for this disk:
  // then there is no cut yet. flush() comes back here.
  if (dead_ || base_running_ || !waiting_.empty())
    return;
  if (config_.tracker && awaited_.size() > 1 && awaited_.front().failure_told)
    awaited_.erase(awaited_.begin(), awaited_.end() - 1);
  std::optional<wal::cut_point> cut;
  while (!awaited_.empty() && !cut) {
    cut = disk_->open_cut({awaited_.front().index});
    if (!cut)
      awaited_.pop_front(); // a replay over a cut whose base is there already
  }
  if (!cut)
    return;
  const auto& next = awaited_.front();
  if (config_.tracker) {
    const auto size = space::footprint_of(next.state->state(), 0).snapshot;
    make_room(size + config_.free_floor);
    while (size <= space::mib && config_.free_bytes() < size && config_.reserve->release()) {
    }
    awaited_.front().room_wanted = std::min(next.room_wanted, size);
  }
  if (dead_)
    return;
  if (config_.free_bytes && config_.free_bytes() < next.room_wanted)
    return try_base_later();
  auto writer = disk_->log().begin_base(cut->gen);
  if (!writer && writer.failure().kind == wal::error_kind::no_space)
    return base_met_full_disk(writer.failure().what);
  if (!writer)
    return die(msg::exit_code::log_io, writer.failure().what, "check the disk");
  auto job = std::make_shared<snapshot_job>();
  job->writer = std::move(*writer);
  job->state = next.state;
  job->encoded_config = *next.encoded_config;
  job->pace = config_.pace;
  job->called_off = ended_;
  base_running_ = true;
  const log_writer_self self{this};
  const auto ended = [job, self] { caf::anon_send(self, job_atom::value, job); };
  if (config_.run_job)
    return config_.run_job(*job, ended);
  runtime::spawn_function<caf::detached + caf::hidden>(*this, [job, ended](caf::event_based_actor*) {
    run(*job);
    ended();
  });
}

void log_writer_impl::try_base_later() {
  if (!std::exchange(base_retry_pending_, true))
    delayed_send(this, config_.base_retry, base_atom::value);
}

// A missing snapshot breaks no promise: without room for it the log just stays longer. But it must come in
// the end, because later ones wait behind it, and replay proposes no further cut before.
void log_writer_impl::base_met_full_disk(const std::string& what) {
  auto& next = awaited_.front();
  if (!std::exchange(next.failure_told, true))
    msg::log_line("snapshot_failed")
        .with("index", next.index)
        .with("reason", what)
        .with("advice",
              "free disk space on the file system of the base root; it is then tried again without a restart")
        .raise();
  try_base_later();
}

// At once, not in steps like reclaim(): on a full disk the log needs the room.
void log_writer_impl::throw_away(std::unique_ptr<wal::base_writer> writer) {
  const auto path = writer->path();
  writer.reset(); // the room comes back with the last handle
  const auto gone = config_.fs->unlink(path);
  if (gone || gone.failure().kind == wal::error_kind::not_found)
    return;
  msg::log_line("snapshot_left_over")
      .with("file", path)
      .with("reason", gone.failure().what)
      .with("advice", "remove the file if the disk is full; the next start does it too")
      .warn();
}

void log_writer_impl::base_written(snapshot_job& job) {
  if (dead_)
    return;
  base_running_ = false;
  const auto info = job.writer->info();
  // A failed sync is another matter than a full disk: what that disk still holds is unknown.
  if (!job.outcome && job.outcome.failure().kind != wal::error_kind::no_space)
    return die(msg::exit_code::log_io, job.outcome.failure().what,
               "check the disk and the kernel log, then start again");
  const auto cut = disk_->open_cut({info.index.value});
  if (!cut || cut->gen != info.gen) { // a received snapshot took the place of the log it belongs to
    throw_away(std::move(job.writer));
    return begin_next_base();
  }
  if (!job.outcome) {
    throw_away(std::move(job.writer));
    // The next try waits for more room than this one had. Otherwise every attempt would fill the disk for
    // nothing.
    awaited_.front().room_wanted = info.payload_bytes + config_.free_floor;
    return base_met_full_disk(job.outcome.failure().what);
  }
  if (!good(disk_->log().commit_any_base(std::move(job.writer)), "installing a snapshot"))
    return;
  awaited_.pop_front();
  if (!good(disk_->log().drop_old_generations(), "dropping old generations"))
    return;
  const auto& base = disk_->log().base();
  msg::resolve_error("snapshot_failed");
  msg::log_line("snapshot_written")
      .with("generation", base.gen.value)
      .with("index", info.index.value)
      .with("bytes", base.file_bytes)
      .info();
  measure_disk();
  send(replay_, msg::snapshot_atom::value, base.index.value, base.file_bytes);
  if (auto snapshot = disk_->snapshot_to_send())
    send(consensus_, msg::snapshot_atom::value, *snapshot);
  has_freed_ = true;
  reclaim();
  begin_next_base();
}

// In small steps with pauses: unlinking a large file at once holds up the next sync for tens of milliseconds.
void log_writer_impl::reclaim() {
  if (dead_)
    return;
  const auto more = disk_->log().reclaim_step();
  if (!more)
    return die(msg::exit_code::log_io, more.failure().what, "check the disk");
  if (*more)
    delayed_send(this, reclaim_pause, reclaim_atom::value);
}

void log_writer_impl::measure_disk() const {
  if (config_.tracker)
    config_.tracker->measure_disk();
}

// The members' files become equal again with the next snapshot, which drops the previous generation anyway.
void log_writer_impl::make_room(std::uint64_t wanted) {
  while (config_.tracker && !dead_ && disk_ && config_.free_bytes() < wanted) {
    auto& log = disk_->log();
    const auto more = log.reclaim_step();
    if (!more)
      return die(msg::exit_code::log_io, more.failure().what, "check the disk");
    if (*more)
      continue;
    if (std::exchange(has_freed_, false)) {
      util::collect_freed_space(config_.where.wal);
      continue;
    }
    const bool worthwhile = config_.tracker->wal_bytes() > 8 * space::mib;
    if (!worthwhile || log.oldest_generation() == log.base().gen ||
        !good(log.drop_previous_generation(), "dropping the previous generation"))
      return;
    has_freed_ = true;
    msg::log_line("log_generation_released").with("generation", log.base().gen.value - 1).info();
    if (auto snapshot = disk_->snapshot_to_send())
      send(consensus_, msg::snapshot_atom::value, *snapshot);
    send(this, reclaim_atom::value);
  }
}

void log_writer_impl::send_chunk(const raft::snapshot_meta& meta, std::uint64_t offset, std::uint64_t length,
                                 const msg::peer_actor& peer) {
  if (const auto rest = config_.pace->wait(clock().now()); rest.count() > 0)
    return delayed_send(this, rest, msg::chunk_atom::value, meta, offset, length, peer);
  auto reader = disk_->log().open_base({meta.id.value});
  if (!reader)
    return; // dropped meanwhile: the core offers the newer one
  auto bytes = reader->read_raw(offset, length);
  if (!bytes) {
    msg::log_line("snapshot_unreadable").with("reason", bytes.failure().what).error();
    return;
  }
  auto chunk = std::make_shared<msg::snapshot_bytes>();
  config_.pace->moved(clock().now(), bytes->size());
  chunk->meta = meta;
  chunk->offset = offset;
  chunk->bytes.assign(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  send(peer, msg::chunk_atom::value, msg::snapshot_bytes_ptr(chunk));
}

} // namespace holdfast::replay
