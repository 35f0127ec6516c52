#include "actors/transfer/blobs/young_bodies.hpp"

#include <algorithm>
#include <unordered_set>

namespace holdfast::transfer {

namespace {

/// Deletes every name in the tree that is a link to one of these.
wal::status unlink_names_of(file_disk& disk, const std::unordered_set<std::uint64_t>& inodes) {
  std::vector<std::string> folders{"files", "isos"};
  while (!folders.empty()) {
    const auto folder = std::move(folders.back());
    folders.pop_back();
    const auto there = disk.entries(folder);
    if (!there &&
        (there.failure().kind == wal::error_kind::not_found || there.failure().system_error == EACCES))
      continue; // such as lost+found
    if (!there)
      return there.failure();
    for (const auto& one : *there) {
      const auto path = folder + "/" + one.name;
      if (one.what == disk_entry::kind::directory)
        folders.push_back(path);
      else if (one.what == disk_entry::kind::file && inodes.contains(one.inode))
        (void)disk.unlink(path);
    }
  }
  return {};
}

} // namespace

wal::status young_bodies::mend() {
  auto& disk = blobs_->disk();
  const auto there = disk.entries(area_path("young"));
  if (!there)
    return there.failure();
  std::unordered_set<std::uint64_t> shown; // under a name that other programs read
  std::vector<std::string> wrong;
  for (const auto& file : *there) {
    const auto path = area_path("young/" + file.name);
    const auto id = msg::parse_blob_id(file.name);
    if (id && !blobs_->path_of(*id).empty()) { // it is settled; a crash left its first name
      (void)disk.unlink(path);
      continue;
    }
    const auto found = blobs_->hash(path);
    if (id && found && found->id == *id) {
      blobs_->note_young(*found, file.inode);
      continue;
    }
    wrong.push_back(path);
    if (file.links > 1)
      shown.insert(file.inode);
  }
  if (!shown.empty()) {
    if (const auto gone = unlink_names_of(disk, shown); !gone)
      return gone;
  }
  // Last, so that a start which is cut short finds them again.
  for (const auto& path : wrong)
    (void)disk.unlink(path);
  return {};
}

wal::status young_bodies::write(const msg::blob_id& id, std::string_view bytes) {
  const std::lock_guard one_at_a_time(writing_);
  if (blobs_->knows(id))
    return {};
  if (net::sha256(bytes) != id.sha256)
    return wal::corrupt("a small body is not " + to_string(id));
  if (const auto room = blobs_->admit(bytes.size()); !room)
    return room;
  auto& disk = blobs_->disk();
  const auto path = young_path(id);
  // What stands there is in the way only when an earlier attempt failed: it cannot be written again.
  (void)disk.unlink(path);
  const auto file = disk.open(path, wal::open_mode::create);
  if (!file)
    return file.failure();
  auto done = (*file)->write_at(0, as_bytes(bytes));
  if (done)
    done = disk.set_mode(path, 0444);
  if (!done) {
    (void)disk.unlink(path);
    return done;
  }
  (void)disk.set_time(path, blobs_->now() / 1000 * 1'000'000'000 + mark_of(id));
  const auto there = disk.look(path);
  if (!there)
    return there.failure();
  blobs_->note_young({id, bytes.size()}, there->inode);
  const std::lock_guard lock(mutex_);
  if (load_.bytes == 0)
    load_.oldest_ms = blobs_->now();
  load_.bytes += std::max<std::uint64_t>(bytes.size(), 1); // an empty one has to be settled too
  return {};
}

/// What the kernel failed to write it takes for written: the next sync would succeed, and nothing be on the disk. So the
/// bodies are written once more, into the same files, for the tree shows these.
wal::status young_bodies::write_again(const std::vector<msg::blob_id>& ids) {
  auto& disk = blobs_->disk();
  for (const auto& id : ids) {
    const auto path = young_path(id);
    (void)disk.set_mode(path, 0644);
    const auto file = disk.open(path, wal::open_mode::read_write);
    if (!file && file.failure().kind == wal::error_kind::not_found)
      continue; // it was swept, or got its final name
    std::string bytes(msg::small_body, '\0');
    const auto got = file ? (*file)->read_at(0, std::as_writable_bytes(std::span(bytes.data(), bytes.size())))
                          : wal::result<std::size_t>(file.failure());
    bytes.resize(got ? *got : 0);
    if (!got || net::sha256(bytes) != id.sha256) {
      blobs_->suspect(id); // its bytes are gone from memory too: it comes anew
      continue;
    }
    if (const auto written = (*file)->write_at(0, as_bytes(bytes)); !written)
      return written;
    (void)disk.set_mode(path, 0444);
    (void)disk.set_time(path, blobs_->now() / 1000 * 1'000'000'000 + mark_of(id));
  }
  return {};
}

wal::status young_bodies::settle() {
  const std::lock_guard one_at_a_time(settling_);
  if (unwritten_) {
    if (const auto again = write_again(blobs_->young()); !again)
      return again;
    unwritten_ = false;
  }
  const auto before = load();
  const auto ids = blobs_->young();
  if (const auto synced = blobs_->disk().sync_all(); !synced) {
    unwritten_ = !write_again(blobs_->young()).ok();
    return synced;
  }
  blobs_->keep_young(ids);
  const std::lock_guard lock(mutex_);
  load_.bytes -= std::min(load_.bytes, before.bytes);
  load_.oldest_ms = blobs_->now();
  return {};
}

young_load young_bodies::load() {
  const std::lock_guard lock(mutex_);
  return load_;
}

} // namespace holdfast::transfer
