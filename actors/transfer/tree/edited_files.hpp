// Files that an operator copied into the tree of a standalone node and changed after they were adopted, for example because the
// copy had only paused. They are adopted again; a changed upload counts as corrupt instead. Blocking; file workers only.
#pragma once

#include "actors/transfer/tree/tree_reader.hpp"

#include <atomic>
#include <chrono>
#include <list>
#include <memory>
#include <mutex>
#include <set>

namespace holdfast::transfer {

/// The object of an adopted file: its record with "Adopted":true.
[[nodiscard]] std::string adopted_json(const msg::file_record& record);

/// Whether that file is a changed version of what was adopted at its path.
[[nodiscard]] bool is_edited(const msg::object_view& view, const present_path& file);

/// Removes the steps that would quarantine edited files, and returns their paths. If several of them share an inode, it is
/// unknown which name was written to, so none counts as edited.
[[nodiscard]] std::set<std::string>
spare_edited(const msg::object_view& view, const std::vector<present_path>& present, tree_picture& picture);

/// Writes the first `size` bytes to `temporary`, syncs it and renames it to `path`.
[[nodiscard]] bool copy_open_file(wal::file& from, std::uint64_t size, file_disk& disk,
                                  const std::string& temporary, const std::string& path);

/// Adoption replaces a file that it cannot link, such as one of root's, by a copy. A paused writer would then continue into
/// the unlinked original, so the newest originals stay open for a while. Thread-safe.
class replaced_originals {
public:
  /// Before the file at `path` is replaced.
  void watch(file_disk& disk, const std::string& path, const msg::blob& adopted);
  /// Copies originals that have grown back to their paths, unless those have changed otherwise. Returns the paths.
  [[nodiscard]] std::set<std::string> put_back_grown(file_disk& disk, const msg::object_view& view);
  [[nodiscard]] bool empty() const { return count_ == 0; }

private:
  struct original {
    std::string path;
    std::unique_ptr<wal::file> file;
    std::uint64_t copied = 0; ///< bytes that the path has
    std::uint64_t seen = 0;   ///< size at the last check
    std::chrono::steady_clock::time_point until;
  };

  std::mutex mutex_;
  std::list<original> watched_;
  std::atomic<std::size_t> count_ = 0;
};

} // namespace holdfast::transfer
