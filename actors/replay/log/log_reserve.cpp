#include "actors/replay/log/log_reserve.hpp"

#include "util/log_line.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <thread>

namespace holdfast::replay {

namespace {

constexpr std::size_t reserve_parts = 8;
constexpr off_t reserve_part_bytes = off_t{512} << 10;

} // namespace

void log_reserve::refill() {
  const std::lock_guard lock(mutex_);
  while (parts_.size() < reserve_parts) {
    net::unique_fd part(::open(directory_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
    if (!part.valid() || (::fallocate(part.get(), 0, 0, reserve_part_bytes) != 0 && errno != EOPNOTSUPP))
      return;
    parts_.push_back(std::move(part));
  }
}

bool log_reserve::release() {
  const std::lock_guard lock(mutex_);
  if (parts_.empty())
    return false;
  // XFS frees the blocks of a closed file in the background, but those of a truncated one at once.
  [[maybe_unused]] const auto ignored = ::ftruncate(parts_.back().get(), 0);
  parts_.pop_back();
  return true;
}

std::string log_reserve::inode_shortage() const {
  const std::lock_guard lock(mutex_);
  struct statvfs found {};
  // The parts count as free, so that a release or refill does not change the result. Btrfs reports no inodes at all.
  if (::statvfs(directory_.c_str(), &found) != 0 || found.f_files == 0 ||
      found.f_favail + parts_.size() >= 2 * reserve_parts)
    return {};
  return "no space left for the log: its file system has run out of inodes";
}

/// EMFILE and ENFILE come from opening, before anything is written or synced, so a retry is safe.
template <class Operation>
auto log_reserve::with_descriptor(const Operation& operation) {
  for (;;) {
    auto result = operation();
    const int error = result ? 0 : result.failure().system_error;
    if (error != EMFILE && error != ENFILE) {
      msg::resolve_error("log_waits_for_descriptors");
      return result;
    }
    if (release())
      continue;
    msg::log_line("log_waits_for_descriptors")
        .with("reason", result.failure().what)
        .with("advice", "raise the limit on open files; the log resumes automatically")
        .raise();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

wal::result<std::unique_ptr<wal::file>> log_reserve::open(const std::string& path, wal::open_mode mode) {
  return with_descriptor([&] { return files_.open(path, mode); });
}

wal::status log_reserve::sync_directory(const std::string& directory) {
  return with_descriptor([&] { return files_.sync_directory(directory); });
}

wal::result<std::vector<std::string>> log_reserve::list(const std::string& directory) {
  return with_descriptor([&] { return files_.list(directory); });
}

wal::status log_reserve::make_directory(const std::string& path) {
  return with_descriptor([&] { return files_.make_directory(path); });
}

} // namespace holdfast::replay
