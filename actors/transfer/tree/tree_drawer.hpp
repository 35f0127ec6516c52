// Carries out what plan_tree() found. Blocking; file workers alone.
#pragma once

#include "actors/transfer/blobs/blob_store.hpp"
#include "actors/transfer/tree/tree_plan.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace holdfast::transfer {

/// Writes that content into a file of its own, which must not be seen by others before it is whole, and syncs it.
/// `not_found`: it is not here.
[[nodiscard]] wal::status copy_content(blob_store& blobs, const msg::blob_id& id, file_disk& to,
                                       const std::string& path, unsigned mode);

class tree_drawer {
public:
  /// Both outlive it. `member`: raft id; members that share the tree must not have the same temporary names. What is set
  /// aside goes to .holdfast/aside/<now_ms>/, below which it keeps its path.
  tree_drawer(file_disk& disk, blob_store& blobs, const std::string& member, std::int64_t now_ms);

  /// Goes on after a step that fails. Answers with what was wrong with the first one; empty: nothing.
  [[nodiscard]] std::string carry_out(std::span<const tree_step> steps);

  /// From now on, steps that would copy much data are left for take_postponed().
  void postpone_long_copies() { postpones_ = true; }
  [[nodiscard]] std::vector<tree_step> take_postponed() { return std::move(postponed_); }
  /// The files that were placed or removed.
  [[nodiscard]] std::vector<tree_step> take_completed() { return std::move(completed_); }

private:
  [[nodiscard]] wal::status take(const tree_step& step);
  [[nodiscard]] wal::status place(const tree_step& step);
  /// `invalid`: it has to be a copy.
  [[nodiscard]] wal::status put_link(const tree_step& step, const disk_entry* present);
  [[nodiscard]] wal::status put_copy(const tree_step& step);
  [[nodiscard]] wal::status write_copy(const tree_step& step, const std::string& temporary);
  [[nodiscard]] wal::status stamp_copy(const tree_step& step, const std::string& at);
  [[nodiscard]] wal::status remove(const std::string& path);
  [[nodiscard]] wal::status require_room(std::uint64_t bytes);
  [[nodiscard]] wal::status set_aside(const std::string& path);

  file_disk& disk_;
  blob_store& blobs_;
  std::string temporary_; ///< path of what is about to get its name
  std::string aside_;     ///< directory
  std::string partial_;   ///< name of an unfinished copy on another file system
  std::map<std::pair<msg::blob_id, std::int64_t>, std::string> copied_; ///< paths, by content and mtime
  bool postpones_ = false;
  std::vector<tree_step> postponed_;
  std::vector<tree_step> completed_;
};

} // namespace holdfast::transfer
