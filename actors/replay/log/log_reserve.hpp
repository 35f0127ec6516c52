// Disk space, inodes and descriptors that are held back for the log. The reserve consists of open files without a name, so the
// kernel frees it when the daemon exits and the next start can use it.
#pragma once

#include "util/unique_fd.hpp"
#include "wal/file_system.hpp"

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace holdfast::replay {

/// Also the log's file system: when descriptors run out, an operation draws on the reserve and then waits. So
/// does a write within a file that finds no space, as with copy on write. Thread-safe; blocks.
class log_reserve final : public wal::file_system {
public:
  /// `files` must outlive it.
  log_reserve(wal::file_system& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  /// Replaces what was released, as far as the system allows.
  void refill();
  /// Frees one part. False if none is left.
  bool release();
  /// Frees one part, unless less than half of the reserve would remain.
  bool release_down_to_half();
  [[nodiscard]] std::uint64_t held_bytes() const;
  /// Repeats an operation that finds no space: with parts of the reserve, and then until another program frees some.
  [[nodiscard]] wal::status with_space(const std::function<wal::status()>& operation);
  /// Why the file system is short of inodes; empty if it is not.
  [[nodiscard]] std::string inode_shortage() const;

  /// Whether it has opened a file in which overwriting a block takes a new one.
  [[nodiscard]] bool copies_on_write() const { return copies_on_write_; }

  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override;
  wal::status rename(const std::string& from, const std::string& to) override {
    return with_space([&] { return files_.rename(from, to); });
  }
  wal::status unlink(const std::string& path) override { return files_.unlink(path); }
  wal::status sync_directory(const std::string& directory) override;
  wal::result<std::vector<std::string>> list(const std::string& directory) override;
  wal::status make_directory(const std::string& path) override;

private:
  [[nodiscard]] std::int64_t part_bytes() const;
  bool release_above(std::size_t kept_parts);
  template <class Operation>
  auto with_descriptor(const Operation& operation);

  wal::file_system& files_;
  std::string directory_;
  mutable std::mutex mutex_;
  std::vector<net::unique_fd> parts_;
  std::atomic<bool> copies_on_write_ = false;
};

} // namespace holdfast::replay
