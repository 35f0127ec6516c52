#include "actors/transfer/tree/tree_drawer.hpp"

#include "actors/transfer/tree/tree_reader.hpp"

#include <span>

namespace holdfast::transfer {

namespace {

constexpr unsigned open_to_all = 0755;
constexpr unsigned own_directory = 0700;
constexpr unsigned never_written = 0444;
constexpr std::size_t copied_piece = std::size_t{256} << 10U;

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
  for (std::uint64_t at = 0;;) {
    const auto piece = (*from)->read(at, copied_piece);
    if (!piece)
      return piece.failure();
    if (piece->empty())
      break;
    if (auto written = (*file)->write_at(at, std::as_bytes(std::span(*piece))); !written)
      return written;
    at += piece->size();
  }
  if (auto synced = (*file)->sync(); !synced)
    return synced;
  return to.set_mode(path, mode);
}

tree_drawer::tree_drawer(file_disk& disk, blob_store& blobs, const std::string& member, std::int64_t now_ms)
    : disk_(disk), blobs_(blobs), temporary_(".holdfast/tmp/tree-" + member),
      aside_(".holdfast/aside/" + std::to_string(now_ms)) {
  (void)disk_.unlink(temporary_); // a crash may have left it
}

std::string tree_drawer::carry_out(std::span<const tree_step> steps) {
  std::string trouble;
  for (const auto& step : steps) {
    const auto done = take(step);
    if (!done && trouble.empty())
      trouble = step.path + ": " + done.failure().what;
  }
  return trouble;
}

wal::status tree_drawer::take(const tree_step& step) {
  switch (step.what) {
  case tree_step::kind::make_directory:
    return disk_.make_directory(step.path, open_to_all);
  case tree_step::kind::link:
    return put_link(step.path, step.content);
  case tree_step::kind::unlink:
    return unless(disk_.unlink(step.path), wal::error_kind::not_found);
  case tree_step::kind::remove_directory:
    return unless(unless(disk_.remove_directory(step.path), wal::error_kind::not_found),
                  wal::error_kind::invalid);
  case tree_step::kind::set_aside:
    return set_aside(step.path);
  }
  return {};
}

wal::status tree_drawer::put_link(const std::string& path, const msg::blob_id& content) {
  wal::status linked;
  if (content == empty_content()) {
    linked = make_empty();
  } else {
    const auto from = blobs_.path_of(content);
    if (from.empty()) // it went since the plan was made: then the path must not show anything old
      return unless(disk_.unlink(path), wal::error_kind::not_found);
    if (disk_.link(from, path)) // a new name needs no rename
      return {};
    linked = disk_.link(from, temporary_);
    if (!linked && linked.failure().kind == wal::error_kind::not_found) // a small body was settled meanwhile
      linked = disk_.link(blobs_.path_of(content), temporary_);
    if (!linked && linked.failure().kind == wal::error_kind::invalid)
      linked = link_copy(content);
  }
  if (linked)
    linked = disk_.rename(temporary_, path);
  // Where both were links to one inode, the rename did nothing and left both.
  if (auto left = unless(disk_.unlink(temporary_), wal::error_kind::not_found); linked && !left)
    return left;
  return linked;
}

wal::status tree_drawer::make_empty() {
  if (const auto made = disk_.open(temporary_, wal::open_mode::create); !made)
    return made.failure();
  if (auto closed = disk_.set_mode(temporary_, never_written); !closed)
    return closed;
  return disk_.set_time(temporary_, empty_file_time);
}

/// The blob has as many links as it may have, or belongs to another user.
wal::status tree_drawer::link_copy(const msg::blob_id& content) {
  const std::string directory(copies_directory);
  const auto copy = directory + '/' + msg::to_string(content);
  if (auto linked = disk_.link(copy, temporary_);
      linked || linked.failure().kind != wal::error_kind::not_found)
    return linked;
  if (auto made = disk_.make_directory(directory, own_directory); !made)
    return made;
  if (auto copied = copy_content(blobs_, content, disk_, temporary_, never_written); !copied)
    return copied;
  if (auto named = disk_.rename(temporary_, copy); !named)
    return named;
  return disk_.link(copy, temporary_);
}

wal::status tree_drawer::set_aside(const std::string& path) {
  const auto to = aside_ + '/' + path;
  for (auto slash = to.find('/'); slash != std::string::npos; slash = to.find('/', slash + 1)) {
    if (auto made = disk_.make_directory(to.substr(0, slash), own_directory); !made)
      return made;
  }
  return unless(disk_.rename(path, to), wal::error_kind::not_found);
}

} // namespace holdfast::transfer
