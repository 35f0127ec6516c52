#include "actors/transfer/tree/tree_drawer.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/tree/edited_files.hpp"
#include "actors/transfer/tree/tree_copies.hpp"
#include "actors/transfer/tree/tree_reader.hpp"
#include "crypto/digest.hpp"
#include "util/wall_clock.hpp"

#include <cerrno>
#include <span>

namespace holdfast::transfer {

namespace {

constexpr unsigned open_to_all = 0755;
constexpr unsigned own_directory = 0700;
constexpr unsigned never_written = 0444;
constexpr std::size_t copied_piece = std::size_t{256} << 10U;

wal::status too_long() {
  return wal::error{wal::error_kind::io, EINPROGRESS, "postponed"};
}

/// What is gone already, or is a directory with something in it, needs no step.
wal::status unless(wal::status done, wal::error_kind harmless) {
  return !done && done.failure().kind == harmless ? wal::status() : done;
}

} // namespace

wal::status copy_content(blob_store& blobs, const msg::blob_id& id, file_disk& to, const std::string& path,
                         unsigned mode) {
  const auto from = blobs.open(id);
  if (!from)
    return from.failure();
  (void)to.unlink(path); // a crash may have left one that nobody may write
  const auto file = to.open(path, wal::open_mode::create);
  if (!file)
    return file.failure();
  net::running_sha256 digest;
  for (std::uint64_t at = 0;;) {
    const auto piece = (*from)->read(at, copied_piece);
    if (!piece)
      return piece.failure();
    if (piece->empty())
      break;
    if (auto written = (*file)->write_at(at, std::as_bytes(std::span(*piece))); !written)
      return written;
    digest.add(*piece);
    at += piece->size();
  }
  if (digest.digest() != id.sha256)
    return wal::corrupt("its stored content is corrupt; run holdfast files verify");
  if (auto synced = (*file)->sync(); !synced)
    return synced;
  return to.set_mode(path, mode);
}

tree_drawer::tree_drawer(file_disk& disk, blob_store& blobs, const std::string& member, std::int64_t now_ms)
    : disk_(disk), blobs_(blobs), temporary_(".holdfast/tmp/tree-" + member),
      aside_(".holdfast/aside/" + std::to_string(now_ms)),
      partial_(std::string(partial_copy_prefix) + member) {
  (void)disk_.unlink(temporary_); // a crash may have left it
}

std::string tree_drawer::carry_out(std::span<const tree_step> steps) {
  std::string trouble;
  for (const auto& step : steps) {
    // Once one step is postponed, so are those that may depend on it.
    const auto done = postponed_.empty() ? take(step) : too_long();
    if (!done && done.failure().system_error == EINPROGRESS) {
      postponed_.push_back(step);
      continue;
    }
    if (done && (step.what == tree_step::kind::link || step.what == tree_step::kind::unlink))
      completed_.push_back(step);
    if (!done && trouble.empty())
      trouble = step.path + ": " + done.failure().what;
  }
  return trouble;
}

wal::status tree_drawer::take(const tree_step& step) {
  switch (step.what) {
  case tree_step::kind::make_directory:
    if (auto room = require_room(0); !room)
      return room;
    return disk_.ensure_directory(step.path, open_to_all);
  case tree_step::kind::link:
    return place(step);
  case tree_step::kind::unlink:
    return remove(step.path);
  case tree_step::kind::remove_directory:
    return unless(unless(disk_.remove_directory(step.path), wal::error_kind::not_found),
                  wal::error_kind::invalid);
  case tree_step::kind::set_aside:
    return set_aside(step.path);
  }
  return {};
}

/// The tree may use half of what content leaves free. The other half is the log's.
wal::status tree_drawer::require_room(std::uint64_t bytes) {
  const auto room = disk_.room();
  if (!room || (room->free_inodes >= inode_floor_of(*room) / 2 &&
                room->free_bytes >= floor_of(room->total_bytes) / 2 + bytes))
    return {};
  return wal::error{wal::error_kind::no_space, 0, "the file root is short of space or inodes"};
}

wal::status tree_drawer::remove(const std::string& path) {
  const auto present = disk_.look(path);
  auto done = unless(disk_.unlink(path), wal::error_kind::not_found);
  if (done && present)
    unmark_copy(disk_, path, *present);
  return done;
}

wal::status tree_drawer::place(const tree_step& step) {
  if (step.first_link) { // the common case: new content under a new name
    const auto from = blobs_.path_of(step.content);
    (void)disk_.set_time(from, step.mtime_ns); // if only this fails, the next comparison reports it
    if (disk_.link(from, step.path))
      return {};
  }
  const auto present = disk_.look(step.path);
  const auto copy_of = present ? content_of_copy(disk_, step.path, *present) : std::nullopt;
  wal::status done;
  if (copy_of == step.content && present->links == 1) {
    done = stamp_copy(step, step.path);
  } else {
    done = put_link(step, present ? &*present : nullptr);
    if (!done && done.failure().kind == wal::error_kind::not_found) // a small body was settled meanwhile
      done = put_link(step, present ? &*present : nullptr);
    if (!done && done.failure().kind == wal::error_kind::invalid)
      done = put_copy(step);
    // The content went since the plan was made: then the path must not show anything old.
    if (!done && done.failure().kind == wal::error_kind::not_found && blobs_.path_of(step.content).empty())
      (void)remove(step.path);
  }
  if (const auto now = copy_of ? disk_.look(step.path) : present;
      copy_of && now && now->mtime_ns != present->mtime_ns)
    unmark_copy(disk_, step.path, *present);
  return done;
}

wal::status tree_drawer::put_link(const tree_step& step, const disk_entry* present) {
  if (step.content == empty_content())
    return wal::invalid("empty files are never links");
  const auto from = blobs_.path_of(step.content);
  if (from.empty())
    return wal::error{wal::error_kind::not_found, 0, "its content is missing"};
  const auto blob = disk_.look(from);
  if (!blob)
    return blob.failure();
  const bool linked = present != nullptr && present->inode == blob->inode;
  // A changed mtime is the evidence that another program wrote to the content, and stays until that is hashed.
  if (step.mtime_ns != 0 && !has_time(*blob, step.mtime_ns) && !was_written_to(*blob, step.content)) {
    if (blob->size <= largest_separate_copy && blob->links > (linked ? 2U : 1U))
      return wal::invalid("other names have another time");
    if (auto set = disk_.set_time(from, step.mtime_ns); !set)
      return set.failure().system_error == EPERM ? wal::invalid("another user owns it") : set.failure();
  }
  if (linked)
    return {};
  if (present == nullptr) // a new name needs no rename
    return disk_.link(from, step.path);
  auto done = disk_.link(from, temporary_);
  if (done)
    done = disk_.rename(temporary_, step.path);
  (void)disk_.unlink(temporary_);
  return done;
}

wal::status tree_drawer::put_copy(const tree_step& step) {
  auto& twin = copied_[{step.content, step.mtime_ns}];
  if (step.size > 0 && !twin.empty() && link_copy(disk_, twin, step.path))
    return {};
  if (postpones_ && step.size > largest_separate_copy)
    return too_long();
  // The kernel refuses a rename across mounts before it looks for the source, which does not exist here.
  const auto beside = step.path.substr(0, step.path.rfind('/') + 1) + partial_;
  const auto trial = disk_.rename(temporary_, beside);
  const bool elsewhere = !trial && trial.failure().system_error == EXDEV;
  const auto& temporary = elsewhere ? beside : temporary_;
  auto done = require_room(elsewhere ? 0 : step.size);
  if (done)
    done = write_copy(step, temporary);
  if (done)
    done = stamp_copy(step, temporary);
  if (done)
    done = disk_.rename(temporary, step.path);
  if (done)
    twin = step.path;
  else
    (void)disk_.unlink(temporary);
  return done;
}

wal::status tree_drawer::write_copy(const tree_step& step, const std::string& temporary) {
  if (step.content != empty_content())
    return copy_content(blobs_, step.content, disk_, temporary, never_written);
  const auto made = disk_.open(temporary, wal::open_mode::create);
  return made ? disk_.set_mode(temporary, never_written) : wal::status(made.failure());
}

wal::status tree_drawer::stamp_copy(const tree_step& step, const std::string& at) {
  const auto mtime_ns = step.mtime_ns != 0 ? step.mtime_ns : tree_time({msg::wall_ms()}, step.content);
  if (auto set = disk_.set_time(at, mtime_ns); !set)
    return set;
  const auto copy = disk_.look(at);
  if (!copy)
    return copy.failure();
  if (copy->size == 0 && copy->mtime_ns == mtime_ns) // recognized by its time alone
    return {};
  return mark_copy(disk_, step.path, *copy, step.content);
}

wal::status tree_drawer::set_aside(const std::string& path) {
  const auto to = aside_ + '/' + path;
  for (auto slash = to.find('/'); slash != std::string::npos; slash = to.find('/', slash + 1)) {
    if (auto made = disk_.ensure_directory(to.substr(0, slash), own_directory); !made)
      return made;
  }
  const auto moved = disk_.rename(path, to);
  if (moved || moved.failure().system_error != EXDEV)
    return unless(moved, wal::error_kind::not_found);
  if (postpones_)
    return too_long();
  const auto from = disk_.open(path, wal::open_mode::read);
  const auto size = from ? (*from)->size() : wal::result<std::uint64_t>(from.failure());
  if (auto room = size ? require_room(*size) : wal::status(size.failure()); !room)
    return room;
  if (!copy_open_file(**from, *size, disk_, temporary_, to) || !disk_.sync_all())
    return wal::error{wal::error_kind::io, 0,
                      "an untracked file is in the way and cannot be copied to " + to};
  return disk_.unlink(path);
}

} // namespace holdfast::transfer
