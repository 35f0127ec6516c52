// The seam between files and the operating system: the calls that blobs and the tree need, so that tests can put a disk
// underneath that enumerates crash states. Paths are relative to a root and never leave it: no ".." and no symbolic link
// is followed on the way (openat2 with RESOLVE_BENEATH and RESOLVE_NO_SYMLINKS). Only files and isos themselves may be links.
//
// Open files, results and errors are those of the log's seam (wal/file_system.hpp), with these differences. After the
// error `io` the file it names is not to be trusted, but the process goes on. `not_found` also says that a file stands
// where a directory of the path should be, `invalid` that a symbolic link does. write_out() begins to write that range
// and waits for the one that the call before began, so the disk is never idle.
// Blocking: file workers alone. Thread-safe. Of one open file write_out() and sync() may run beside the other calls, but not
// beside each other.
#pragma once

#include "util/unique_fd.hpp"

#include <wal/file_system.hpp>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::transfer {

struct disk_entry {
  enum class kind : std::uint8_t { file, directory, other };
  std::string name;
  kind what = kind::file;
  std::uint64_t inode = 0; ///< unique also across mounts below the root
  std::uint64_t size = 0;
  std::uint64_t links = 1;
  std::int64_t mtime_ns = 0; ///< since the Unix epoch
  std::uint32_t owner = 0;   ///< user id
  bool readable = true;      ///< every user may read it, and enter it if it is a directory
};

struct disk_room {
  std::uint64_t free_bytes = 0; ///< for an unprivileged process
  std::uint64_t total_bytes = 0;
  std::uint64_t free_inodes = 0;
  std::uint64_t total_inodes = 0; ///< 0: the file system has no limit
  std::uint64_t log_reserve = 0;  ///< free bytes that the log needs, if it may share them
  std::uint64_t device = 0;
  std::uint64_t type = 0; ///< see util::file_system_type()
};

/// rename() between two links to one inode does nothing and leaves both.
class file_disk : public wal::file_system {
public:
  wal::result<std::vector<std::string>> list(const std::string& path) final {
    auto found = entries(path);
    if (!found)
      return found.failure();
    std::vector<std::string> names;
    for (auto& one : *found)
      if (one.what == disk_entry::kind::file)
        names.push_back(std::move(one.name));
    return names;
  }
  wal::status make_directory(const std::string& path) final {
    const auto made = ensure_directory(path, 0700);
    return made ? sync_directory(std::filesystem::path(path).parent_path()) : made;
  }

  /// `invalid` when the kernel forbids it (another owner, too many links, another file system): copy instead.
  virtual wal::status link(const std::string& from, const std::string& to) = 0;
  /// Nothing happens when it is there.
  virtual wal::status ensure_directory(const std::string& path, unsigned mode) = 0;
  /// An empty one; `invalid` when it is not empty.
  virtual wal::status remove_directory(const std::string& path) = 0;
  /// Everything written to this file system is durable on return (syncfs).
  virtual wal::status sync_all() = 0;
  /// Sorted by name.
  virtual wal::result<std::vector<disk_entry>> entries(const std::string& path) = 0;
  virtual wal::result<disk_entry> look(const std::string& path) = 0;
  virtual wal::status set_mode(const std::string& path, unsigned mode) = 0;
  virtual wal::status set_time(const std::string& path, std::int64_t mtime_ns) = 0;
  /// Cuts a file down to `size` if nobody else has it open or linked; false: somebody does, and nothing was done.
  virtual wal::result<bool> cut_unused(const std::string& path, std::uint64_t size) = 0;
  virtual wal::result<disk_room> room() = 0;
  /// Advice: these bytes of that file will not be read soon, and their memory is better used for what comes next.
  virtual void drop_cached(const std::string& /*path*/, std::uint64_t /*offset*/, std::uint64_t /*length*/) {}
};

/// The real one below `root`, which must exist. Throws std::runtime_error when it cannot be opened.
[[nodiscard]] std::unique_ptr<file_disk> open_file_disk(const std::string& root);
/// The same for `fd`, the open directory at `root`.
[[nodiscard]] std::unique_ptr<file_disk> open_file_disk(net::unique_fd fd, const std::string& root);

} // namespace holdfast::transfer
