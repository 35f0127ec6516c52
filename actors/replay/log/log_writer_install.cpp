// The part of log_writer that receives a snapshot and puts it in the place of the log.
#include "actors/replay/log/log_writer_actor.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "util/log_line.hpp"

#include <utility>

namespace holdfast::replay {

namespace {

bool same_transfer(const raft::snapshot_meta& one, const raft::snapshot_meta& other) {
  return one.id == other.id && one.index == other.index && one.size == other.size;
}

} // namespace

// A chunk without bytes comes from consensus and names the snapshot that the core wants. Chunks of other
// snapshots are dropped: only one partial file is kept, and late bytes of a transfer that was given up must
// not replace it.
void log_writer_impl::store_chunk(const msg::snapshot_bytes& chunk) {
  if (chunk.bytes.empty())
    announced_ = chunk.meta;
  if (!announced_ || !same_transfer(*announced_, chunk.meta))
    return;
  const wal::generation generation{chunk.meta.id.value};
  const bool is_begun =
      receiver_ && receiver_->gen() == generation && receiver_->file_bytes() == chunk.meta.size.value;
  if (!is_begun && !begin_receiving(chunk.meta))
    return;
  if (!chunk.bytes.empty() && chunk.offset == receiver_->offset()) {
    const auto stored = receiver_->write(chunk.offset, std::as_bytes(std::span{chunk.bytes}));
    if (!stored && stored.failure().kind == wal::error_kind::no_space) {
      declined_ = chooses_snapshots();
      if (declined_)
        drop_partial_snapshot();
      return met_full_disk(stored.failure().what);
    }
    if (!good(stored, "storing a received snapshot"))
      return;
  }
  send(consensus_, msg::chunk_atom::value, chunk.meta.id.value, receiver_->offset());
}

// Without a response the leader sends nothing, and offers its newest snapshot again. watch_space() repeats the decision.
bool log_writer_impl::begin_receiving(const raft::snapshot_meta& meta) {
  drop_partial_snapshot();
  make_room(meta.size.value + config_.free_floor);
  if (dead_)
    return false;
  auto verdict = space::snapshot_verdict::receive;
  if (chooses_snapshots()) {
    measure_disk();
    while (meta.size.value <= space::mib && config_.free_bytes() < meta.size.value &&
           config_.reserve->release()) {
    }
    verdict =
        space::judge_snapshot(config_.tracker->own(), {meta.index.value, meta.size.value,
                                                       config_.free_bytes() + disk_->log().partial_bytes()});
  } else if (config_.reserve) {
    const auto room = config_.free_bytes() + disk_->log().partial_bytes();
    const bool needs_reserve = room < meta.size.value + space::mib; // a new log file follows the snapshot
    if (needs_reserve && meta.size.value <= room + config_.reserve->held_bytes()) {
      while (config_.reserve->release()) {
      }
    }
  }
  if (verdict == space::snapshot_verdict::discard_log_first && disk_->lacks(meta) && !base_running_)
    discard_log();
  declined_ = verdict != space::snapshot_verdict::receive;
  if (declined_)
    return false;
  auto receiver = disk_->log().begin_install({meta.id.value}, meta.size.value);
  if (!receiver) {
    declined_ = chooses_snapshots();
    if (receiver.failure().kind == wal::error_kind::no_space)
      met_full_disk(receiver.failure().what);
    else
      die(msg::exit_code::log_io, receiver.failure().what, "check the disk");
    return false;
  }
  receiver_ = std::move(*receiver);
  msg::log_line("snapshot_receiving")
      .with("generation", meta.id.value)
      .with("bytes", meta.size.value)
      .with("stored", receiver_->offset())
      .info();
  return true;
}

void log_writer_impl::drop_partial_snapshot() {
  if (receiver_)
    (void)good(disk_->log().abandon_install(std::move(receiver_)), "discarding a received snapshot");
}

// The next life begins empty and recovering, like one whose log was damaged.
void log_writer_impl::discard_log() {
  msg::log_line("log_discarded")
      .with("last_index", disk_->log().last_index().value)
      .journal("The log was deleted to make room for a snapshot that supersedes it.")
      .warn();
  if (!good(disk_->discard(), "deleting the superseded log"))
    return;
  dead_ = true;
  disk_.reset();
  quit(caf::exit_reason::kill);
}

/// The snapshot covers their entries, or shows that they were never committed. Term and vote still count.
bool log_writer_impl::skip_waiting_entries() {
  for (auto& request : waiting_) {
    auto rest = std::make_shared<raft::persist_request>(*request);
    rest->entries.clear();
    rest->truncate_from.reset();
    request = std::move(rest);
    if (!good(disk_->perform(*request), "saving the term"))
      return false;
  }
  return true;
}

void log_writer_impl::install(const raft::snapshot_meta& meta, bool keep) {
  // Requests that came before belong to the log that the snapshot replaces: they are written first, if there is room.
  if (!waiting_.empty() && !full_since_)
    flush();
  if (dead_)
    return;
  const auto refuse = [&](const std::string& why) {
    msg::log_line("snapshot_refused").with("reason", why).warn();
    send(consensus_, msg::install_atom::value, meta.id.value, false);
  };
  // The core must get an answer. Otherwise it would wait for ever and take neither entries nor another
  // snapshot.
  if (!receiver_ || receiver_->gen().value != meta.id.value)
    return refuse("snapshot " + std::to_string(meta.id.value) +
                  " is not what was received here; the leader sends it again");
  announced_.reset(); // what still comes of it is late
  if (!keep)
    return drop_partial_snapshot();
  if (const auto checked = receiver_->finish(); !checked) {
    if (checked.failure().kind == wal::error_kind::io) // nobody knows what that disk holds: no second try
      return die(msg::exit_code::log_io, checked.failure().what,
                 "check the disk and the kernel log, then start again");
    refuse(checked.failure().what);
    return drop_partial_snapshot();
  }
  // The next flush reports the skipped requests as done, when the snapshot is durable.
  if (!skip_waiting_entries() ||
      !good(disk_->log().commit_install(std::move(receiver_)), "installing a received snapshot"))
    return;
  auto reader = disk_->log().open_base({meta.id.value});
  if (!reader)
    return die(msg::exit_code::log_io, reader.failure().what, "check the disk");
  awaited_.clear(); // their cuts are inside it
  msg::resolve_error("snapshot_failed");
  auto content = read_base(*reader, config_.limits);
  if (const auto* error = std::get_if<std::string>(&content))
    return die(msg::exit_code::state_damaged, *error, "the snapshot was checked and still cannot be read");
  send(replay_, msg::snapshot_atom::value, msg::state_image_ptr(std::get<base_content>(content).state),
       disk_->log().base().file_bytes, disk_->log().last_index().value);
  send(consensus_, msg::install_atom::value, meta.id.value, true);
  has_freed_ = true;
  reclaim(); // what the snapshot took the place of
}

} // namespace holdfast::replay
