#include "actors/transfer/blobs/blob_files.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/blobs/sweep_rules.hpp"
#include "util/hex.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace holdfast::transfer {

namespace {

constexpr std::uint64_t cut_step = std::uint64_t{64} << 20; ///< bytes freed at once
constexpr auto cut_pause = std::chrono::milliseconds(20);
constexpr std::int64_t file_ns_per_second = 1'000'000'000;
constexpr std::size_t kept_bad = 8;
/// Nanoseconds below the millisecond in the mtime of quarantined content that no program had written to.
constexpr std::int64_t unwritten_mark = 1000;
constexpr std::int64_t probe_time = 1'000'000'123'456'000; ///< any time with microseconds

std::string bad_path(const msg::blob_id& id) {
  return area_path("bad/" + to_string(id));
}

} // namespace

std::string area_path(std::string_view below) {
  return std::string(area_folder) + "/" + std::string(below);
}

std::string blob_path(const msg::blob_id& id) {
  const auto hex = to_string(id);
  return area_path("blobs/" + hex.substr(0, 2) + "/" + hex);
}

std::string young_path(const msg::blob_id& id) {
  return area_path("young/" + to_string(id));
}

std::int64_t mark_of(const msg::blob_id& id) {
  std::uint32_t mix = 0;
  for (std::size_t i = 0; i < 4; ++i)
    mix = mix << 8U | id.sha256[i];
  return std::int64_t{mix % 999'999U + 1} * 1000;
}

bool was_written_to(const disk_entry& file, const msg::blob_id& id) {
  const auto fraction = file.mtime_ns % file_ns_per_second; // 0 on a file system that keeps no marks
  return fraction != 0 && fraction != mark_of(id) && fraction % 1'000'000 != unwritten_mark;
}

wal::status blob_files::load() {
  const auto probe = area_path("format");
  const auto set = disk_.set_time(probe, probe_time);
  const auto seen = disk_.look(probe);
  if (!seen)
    return seen.failure();
  keeps_marks_ = set.ok() && seen->mtime_ns == probe_time;
  const std::lock_guard lock(mutex_);
  for (unsigned i = 0; i < 256; ++i) {
    const std::uint8_t first = static_cast<std::uint8_t>(i);
    const auto there = disk_.entries(area_path("blobs/" + msg::to_hex({&first, 1})));
    if (!there)
      return there.failure();
    for (const auto& file : *there) {
      const auto id = msg::parse_blob_id(file.name);
      if (!id || file.what != disk_entry::kind::file)
        continue;
      auto& one = add({*id, file.size}, file.inode);
      one.synced = true; // blob_area synced the whole file system before
      one.suspect = !is_marked(file, *id);
    }
  }
  return {};
}

bool blob_files::is_marked(const disk_entry& file, const msg::blob_id& id) const {
  return !keeps_marks_ || file.mtime_ns % file_ns_per_second == mark_of(id);
}

blob_files::entry* blob_files::find(const msg::blob_id& id) {
  const auto found = blobs_.find(id);
  if (found != blobs_.end())
    return &found->second;
  const auto there =
      disk_.look(blob_path(id)); // another member may have put it there: the directory can be shared
  if (!there || there->what != disk_entry::kind::file)
    return nullptr;
  auto& one = add({id, there->size}, there->inode);
  one.synced = true;
  one.suspect = !is_marked(*there, id);
  return &one;
}

blob_files::entry& blob_files::add(const msg::blob& what, std::uint64_t inode) {
  auto& one = blobs_[what.id];
  if (one.inode != 0)
    inodes_.erase(one.inode);
  bytes_ = bytes_ - one.size + what.size;
  one = {.pinned_until = one.pinned_until, .pins = one.pins};
  one.size = what.size;
  one.inode = inode;
  inodes_.insert(inode);
  return one;
}

void blob_files::forget(const msg::blob_id& id) {
  const auto found = blobs_.find(id);
  if (found == blobs_.end())
    return;
  bytes_ -= found->second.size;
  inodes_.erase(found->second.inode);
  blobs_.erase(found);
}

std::shared_ptr<void> blob_files::mark_reader(const msg::blob_id& id) {
  if (readers_.size() > 2 * readers_kept_) {
    std::erase_if(readers_, [](const auto& one) { return one.second.expired(); });
    readers_kept_ = readers_.size();
  }
  auto& shared = readers_[id];
  std::shared_ptr<void> mark = shared.lock();
  if (!mark)
    shared = mark = std::make_shared<int>();
  return mark;
}

std::vector<msg::blob> blob_files::all() {
  const std::lock_guard lock(mutex_);
  std::vector<msg::blob> out;
  out.reserve(blobs_.size());
  for (const auto& [id, one] : blobs_)
    out.push_back({id, one.size});
  return out;
}

std::vector<msg::blob_id> blob_files::hold(const std::vector<msg::blob_id>& ids) {
  std::vector<msg::blob_id> out;
  for (const auto& id : ids) {
    const std::lock_guard lock(mutex_); // for each: an archive brings 200,000
    auto* one = find(id);
    if (!one || one->young || !one->synced)
      continue;
    const auto there = disk_.look(blob_path(id));
    if (!there && there.failure().kind == wal::error_kind::not_found) {
      forget(id);
      continue;
    }
    one->suspect = one->suspect || !there || there->size != one->size || !is_marked(*there, id);
    if (one->suspect)
      continue;
    pin(*one);
    out.push_back(id);
  }
  return out;
}

std::vector<msg::blob_id> blob_files::suspects() {
  const std::lock_guard lock(mutex_);
  std::vector<msg::blob_id> out;
  for (const auto& [id, one] : blobs_) {
    if (one.suspect)
      out.push_back(id);
  }
  return out;
}

std::string blob_files::path_of(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  const auto* one = find(id);
  if (!one)
    return {};
  return one->young ? young_path(id) : blob_path(id);
}

bool blob_files::owns_inode(std::uint64_t inode) {
  const std::lock_guard lock(mutex_);
  return inodes_.contains(inode);
}

bool blob_files::knows(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  const auto* one = find(id);
  return one && !one->suspect;
}

wal::result<bool> blob_files::take_name(const std::string& from, const msg::blob& what) {
  const auto to = blob_path(what.id);
  if (const auto* known = find(what.id); known && !known->suspect) {
    if (known->young || disk_.look(to))
      return false;
  }
  const auto file = disk_.look(from);
  if (!file)
    return file.failure();
  if (const auto renamed = disk_.rename(from, to); !renamed)
    return renamed.failure();
  add(what, file->inode).checked_ms = now();
  return true;
}

wal::result<msg::blob> blob_files::keep(const std::string& from, const msg::blob& what) {
  if (const auto closed = disk_.set_mode(from, 0444); !closed)
    return closed.failure();
  // The seconds are those of now. A file system that keeps no such time is known since the start.
  (void)disk_.set_time(from, now() / 1000 * file_ns_per_second + mark_of(what.id));
  bool is_young = false;
  {
    const std::lock_guard lock(mutex_);
    const auto took = take_name(from, what);
    if (!took)
      return took.failure();
    auto& kept = blobs_.at(what.id);
    pin(kept);
    is_young = kept.young;
    if (!*took)
      (void)disk_.unlink(from);
  }
  if (is_young) {
    const auto file = disk_.open(young_path(what.id), wal::open_mode::read);
    const auto synced = file ? (*file)->sync() : wal::status(file.failure());
    // When it is not there any more, all small bodies were synced in this moment.
    if (!synced && synced.failure().kind != wal::error_kind::not_found)
      return synced.failure();
    keep_young({what.id});
  }
  const auto path = blob_path(what.id);
  if (const auto synced = disk_.sync_directory(path.substr(0, path.rfind('/'))); !synced)
    return synced.failure();
  const std::lock_guard lock(mutex_);
  auto* one = find(what.id);
  if (!one)
    return wal::error{wal::error_kind::io, 0, to_string(what.id) + " was just found to be corrupt"};
  one->synced = true;
  return what;
}

void blob_files::note_young(const msg::blob& what, std::uint64_t inode) {
  const std::lock_guard lock(mutex_);
  auto& one = add(what, inode);
  one.young = true;
  one.checked_ms = now();
}

std::vector<msg::blob_id> blob_files::young() {
  const std::lock_guard lock(mutex_);
  std::vector<msg::blob_id> out;
  for (const auto& [id, one] : blobs_) {
    if (one.young && !one.suspect)
      out.push_back(id);
  }
  return out;
}

void blob_files::suspect(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  if (auto* one = find(id))
    one->suspect = true;
}

void blob_files::keep_young(const std::vector<msg::blob_id>& ids) {
  for (const auto& id : ids) {
    const std::lock_guard lock(mutex_); // for each: whoever asks for something else waits for one rename only
    const auto found = blobs_.find(id);
    if (found == blobs_.end() || !found->second.young)
      continue;
    const auto renamed = disk_.rename(young_path(id), blob_path(id));
    if (renamed) {
      found->second.young = false;
      found->second.synced = true; // under the one name or the other: the next start knows both
    } else if (renamed.failure().kind == wal::error_kind::not_found) {
      forget(id);
    }
  }
}

bool blob_files::sweep(const msg::blob_id& id) {
  const auto away = area_path("tmp/swept-" + to_string(id));
  {
    const std::lock_guard lock(mutex_);
    const auto* one = find(id);
    if (!one)
      return true;
    const auto read = readers_.find(id);
    if (is_pinned(one->pinned_until, now()) || (read != readers_.end() && !read->second.expired()))
      return false;
    const auto renamed = disk_.rename(one->young ? young_path(id) : blob_path(id), away);
    if (!renamed && renamed.failure().kind != wal::error_kind::not_found)
      return false;
    forget(id);
  }
  discard(away);
  return true;
}

void blob_files::withdraw(const msg::blob_id& id, std::uint64_t own_pins) {
  {
    const std::lock_guard lock(mutex_);
    auto* one = find(id);
    if (!one || one->pins != own_pins)
      return;
    one->pinned_until = 0;
  }
  sweep(id); // which respects a pin that came meanwhile
}

void blob_files::set_aside(const msg::blob_id& id) {
  {
    const std::lock_guard lock(mutex_);
    auto* one = find(id);
    if (!one)
      return;
    const auto renamed = disk_.rename(one->young ? young_path(id) : blob_path(id), bad_path(id));
    if (!renamed && renamed.failure().kind != wal::error_kind::not_found) {
      one->suspect = true; // not held, and replaced once it comes again
      return;
    }
    forget(id);
    const auto bad = disk_.look(bad_path(id));
    const auto mark = bad && was_written_to(*bad, id) ? 2 * unwritten_mark : unwritten_mark;
    (void)disk_.set_time(bad_path(id), now() * 1'000'000 + mark); // the order in which they came
  }
  trim_bad();
}

void blob_files::trim_bad() {
  auto there = disk_.entries(area_path("bad"));
  if (!there || there->size() <= kept_bad)
    return;
  std::sort(there->begin(), there->end(),
            [](const disk_entry& a, const disk_entry& b) { return a.mtime_ns > b.mtime_ns; });
  for (auto old = there->begin() + kept_bad; old != there->end(); ++old)
    discard(area_path("bad/" + old->name));
}

void blob_files::discard(const std::string& path) {
  const auto file = disk_.look(path);
  if (!file)
    return;
  // The new name is durable first: a loss of power must not leave cut content under the old one.
  if (file->links == 1 && file->size > cut_step && disk_.sync_directory(path.substr(0, path.rfind('/'))) &&
      disk_.set_mode(path, 0600)) {
    for (auto size = file->size; size > cut_step;) {
      size -= cut_step;
      const auto cut = disk_.cut_unused(path, size);
      if (!cut || !*cut)
        break;
      std::this_thread::sleep_for(cut_pause);
    }
  }
  (void)disk_.unlink(path);
}

wal::result<disk_room> blob_files::room() {
  auto found = disk_.room();
  if (found && options_.log_reserve)
    found->log_reserve = options_.log_reserve({found->device, found->type}, found->free_bytes);
  return found;
}

wal::status blob_files::admit(std::uint64_t bytes, std::uint64_t announced) {
  const auto fits = [bytes, announced](std::uint64_t left) {
    return left - std::min(announced, left / 2) >= bytes;
  };
  const auto room = this->room();
  if (!room)
    return room.failure();
  const auto floor = reserved_bytes(*room);
  const auto refused = [bytes](const std::string& why) {
    return wal::error{wal::error_kind::no_space, 0,
                      "No disk space for " + std::to_string(bytes) + " bytes: " + why};
  };
  if (room->free_inodes < inode_floor_of(*room))
    return refused("only " + std::to_string(room->free_inodes) + " inodes are free, and they are reserved");
  const auto promised =
      announced == 0 ? std::string() : "; other uploads announced " + std::to_string(announced) + " more";
  if (room->free_bytes < floor || !fits(room->free_bytes - floor))
    return refused(std::to_string(room->free_bytes) + " are free, " + std::to_string(floor) +
                   " of them are reserved" + promised);
  const std::lock_guard lock(mutex_);
  if (options_.limit != 0 && (bytes_ > options_.limit || !fits(options_.limit - bytes_)))
    return refused("files take " + std::to_string(bytes_) + " of the " + std::to_string(options_.limit) +
                   " that --files-limit allows" + promised);
  return {};
}

void blob_files::pace(std::size_t bytes) {
  if (!options_.pace)
    return;
  const auto wait = options_.pace->wait(runtime::clock::now());
  if (wait > wait.zero())
    std::this_thread::sleep_for(wait);
  options_.pace->moved(runtime::clock::now(), bytes);
}

} // namespace holdfast::transfer
