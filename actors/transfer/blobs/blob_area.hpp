// The directory .holdfast below the file root, which is on the same file system as the tree and closed to other users:
//
//   format                    "holdfast files 1\n"
//   blobs/ab/<64 hex>         whole, checked, synced; 0444; never written again
//   young/<64 hex>            small bodies written from the log, not synced yet
//   in/<id>.part  <id>.json   being received; the JSON is part_facts, as they were when the part was last synced
//   tmp/  bad/  aside/        links on their way; rotten blobs, the newest 8; what stood in the way of a name
//
// The nanoseconds of a blob's mtime are derived from its digest, so that one look tells whether another program wrote
// into it. Every state that a crash can leave between two calls of the disk is one that the next start mends: no blob has
// its name before its whole content is synced.
// Requirements: PRE-07, PRE-19, C-28.
#pragma once

#include "actors/runtime/bulk_pace.hpp"
#include "actors/transfer/blobs/blob_store.hpp"
#include "actors/transfer/blobs/write_behind.hpp"
#include "util/file_systems.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::transfer {

struct blob_area_options {
  std::uint64_t limit = 0;                ///< bytes of distinct content (--files-limit); 0: none
  std::function<std::int64_t()> clock_ms; ///< since the Unix epoch
  /// Content that is hashed or copied whole in one call goes no faster. Null: as fast as the disk. Pieces that are read
  /// and written one by one are the caller's business (transfer_part::take_turn).
  std::shared_ptr<runtime::bulk_pace> pace = nullptr;
  /// Waits for the disk behind the bodies that are being received. Null: their writers do.
  run_aside aside = nullptr;
  /// A sync may have failed since this disk was last open, so cached small bodies may never have reached it.
  bool after_failure = false;
  /// See disk_room::log_reserve. Any thread; may be empty.
  std::function<std::uint64_t(util::volume files, std::uint64_t free_bytes)> log_reserve{};
};

/// Free space below which nothing more is taken in: 5 % of the disk, at least 64 MiB, at most 4 GiB.
[[nodiscard]] std::uint64_t floor_of(std::uint64_t total_bytes);
/// The same, or what the log needs if that is more.
[[nodiscard]] std::uint64_t reserved_bytes(const disk_room& room);
/// The inodes that content leaves free, for the log and for the tree.
[[nodiscard]] std::uint64_t inode_floor_of(const disk_room& room);

/// The text of in/<id>.json. Fuzzed: another program may have written there.
[[nodiscard]] std::string to_json(const part_facts& facts);
[[nodiscard]] std::optional<part_facts> parse_part_facts(std::string_view json);

/// Makes the directories that are missing, and mends what a crash left: small bodies that are not whole go, and so do
/// tree names that share an inode with them. `disk` outlives it. Throws std::runtime_error naming what cannot be used.
[[nodiscard]] std::unique_ptr<blob_store> open_blob_area(file_disk& disk, blob_area_options options);

} // namespace holdfast::transfer
