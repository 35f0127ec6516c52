// Files of the tree that are copies rather than hard links: on another file system, beyond the limit on links, or with a
// modification time of their own. Each has a marker, .holdfast/placed/<SHA-256 of path, size and mtime>, that holds the digest
// of its content. A copy that was edited has no marker and so counts as untracked. Blocking; file workers only.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"
#include "store/file_path.hpp"
#include "store/file_records.hpp"

#include <optional>

namespace holdfast::transfer {

using msg::largest_separate_copy;

/// Begins the name of an unfinished copy on another file system.
inline constexpr std::string_view partial_copy_prefix = ".holdfast-partial-";

/// The mtime of a name in nanoseconds: the second of its record, and the mark of its content.
[[nodiscard]] std::int64_t tree_time(msg::log_time written, const msg::blob_id& content);
/// Allows for file systems that keep only seconds.
[[nodiscard]] bool has_time(const disk_entry& file, std::int64_t mtime_ns);

/// Nothing unless that file is an unchanged copy.
[[nodiscard]] std::optional<msg::blob_id> content_of_copy(file_disk& disk, const std::string& path,
                                                          const disk_entry& file);
[[nodiscard]] wal::status mark_copy(file_disk& disk, const std::string& path, const disk_entry& file,
                                    const msg::blob_id& content);
/// Gives the copy at `from` a further name, which must be new.
[[nodiscard]] wal::status link_copy(file_disk& disk, const std::string& from, const std::string& to);
void unmark_copy(file_disk& disk, const std::string& path, const disk_entry& file);

} // namespace holdfast::transfer
