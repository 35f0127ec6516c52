#include "actors/replay/log/log_reserve.hpp"

#include "util/file_systems.hpp"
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

bool is_full(const wal::status& done) {
  return !done && done.failure().kind == wal::error_kind::no_space;
}

class overwritable_file final : public wal::file {
public:
  overwritable_file(std::unique_ptr<wal::file> inner, log_reserve& reserve)
      : inner_(std::move(inner)), reserve_(reserve) {}

  wal::result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> out) override {
    return inner_->read_at(offset, out);
  }
  wal::status write_at(std::uint64_t offset, wal::byte_view data) override {
    return with_space(offset + data.size(), [&] { return inner_->write_at(offset, data); });
  }
  wal::status truncate(std::uint64_t size) override {
    return with_space(size, [&] { return inner_->truncate(size); });
  }
  wal::status write_out(std::uint64_t offset, std::uint64_t length) override {
    return inner_->write_out(offset, length);
  }
  wal::status sync() override { return inner_->sync(); }
  wal::result<std::uint64_t> size() override { return inner_->size(); }

private:
  /// The log handles a file that cannot grow to `end` by itself.
  wal::status with_space(std::uint64_t end, const std::function<wal::status()>& operation) {
    auto done = operation();
    if (!is_full(done))
      return done;
    const auto length = inner_->size();
    return length && *length >= end ? reserve_.with_space(operation) : done;
  }

  std::unique_ptr<wal::file> inner_;
  log_reserve& reserve_;
};

} // namespace

// With copy on write, every write takes a new block, and the last megabytes that btrfs reports cannot be used.
std::int64_t log_reserve::part_bytes() const {
  return reserve_part_bytes * (copies_on_write_ ? 2 : 1);
}

std::uint64_t log_reserve::held_bytes() const {
  const std::lock_guard lock(mutex_);
  return parts_.size() * static_cast<std::uint64_t>(part_bytes());
}

void log_reserve::refill() {
  const std::lock_guard lock(mutex_);
  while (parts_.size() < reserve_parts) {
    net::unique_fd part(::open(directory_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
    if (!part.valid() || (::fallocate(part.get(), 0, 0, part_bytes()) != 0 && errno != EOPNOTSUPP))
      return;
    parts_.push_back(std::move(part));
  }
}

bool log_reserve::release() {
  return release_above(0);
}

bool log_reserve::release_down_to_half() {
  return release_above(reserve_parts / 2);
}

bool log_reserve::release_above(std::size_t kept_parts) {
  const std::lock_guard lock(mutex_);
  if (parts_.size() <= kept_parts)
    return false;
  // XFS frees the blocks of a closed file in the background, but those of a truncated one at once.
  [[maybe_unused]] const auto ignored = ::ftruncate(parts_.back().get(), 0);
  parts_.pop_back();
  util::collect_freed_space(directory_);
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

// Unlike a failed sync, a call that was refused for space has lost nothing.
wal::status log_reserve::with_space(const std::function<wal::status()>& operation) {
  for (bool waited = false;;) {
    auto done = operation();
    if (!is_full(done)) {
      if (waited)
        msg::resolve_error("log_waits_for_space");
      return done;
    }
    if (release())
      continue;
    if (!std::exchange(waited, true))
      msg::log_line("log_waits_for_space")
          .with("reason", done.failure().what)
          .with("advice", "free space on the file system of the log; the log resumes automatically")
          .raise();
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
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
  auto opened = with_descriptor([&] { return files_.open(path, mode); });
  if (!opened || mode == wal::open_mode::read || path.ends_with(".drop") ||
      !util::copies_on_write(util::file_system_type(path)))
    return opened;
  copies_on_write_ = true;
  return std::unique_ptr<wal::file>(std::make_unique<overwritable_file>(std::move(*opened), *this));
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
