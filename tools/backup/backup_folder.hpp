// The folder of `holdfast backup run`:
//
//   backup.json          whose log this is and which runs there are; written whole
//   wal/000001/          a run: one base and all that followed it, the source's bytes (wal/log.hpp). `holdfast wal check`
//                        reads it
//   wal/000002/          the next run. It begins with a base of its own
//   content/ab/<64 hex>  files and ISOs by SHA-256; <64 hex>.gone: the server deleted it before it was copied
//   content/checked      empty; its mtime is the end of the last complete backup
//   keys/000001.json     secrets encrypted for the recovery key (recovery_keys.hpp)
//   name, previous/      see backup_archive.hpp
//
// A run is never truncated. A new one begins after `most_generations` compactions of the source's log, after a gap, after
// corruption, and when the source's history diverges. Runs with one history form a branch and may overlap. The branch with the
// highest number is current. Blocking. Requirements: B-11, C-27.
#pragma once

#include "store/file_records.hpp"
#include "store/standby_records.hpp"
#include "tools/client/documents/document.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cli {

/// The folder, or what the user asked for, is wrong: no other member helps.
struct folder_failure : failure {
  using failure::failure;
};

/// Another `backup run` holds the folder's lock.
struct folder_in_use : folder_failure {
  using folder_failure::folder_failure;
};
/// The folder holds the backup of another cluster than the source's.
struct foreign_backup : folder_failure {
  using folder_failure::folder_failure;
};
/// The source has no data, or is about to found its cluster: a timer has nothing to do yet.
struct source_not_due : folder_failure {
  using folder_failure::folder_failure;
};

/// Throws failure for a URL or another remote location (util::remote_path_error).
void require_local_directory(const std::string& path);
/// For messages: `holdfast backup VERB FOLDER`.
[[nodiscard]] std::string backup_command(std::string_view verb, const std::string& folder);

/// A log without a hole.
struct backup_run {
  /// Generations of the log in one run. Each is a file that stays open while the run is written.
  static constexpr std::size_t most_generations = 64;

  std::uint64_t number = 0;       ///< from 1; names its folder
  std::uint64_t first = 0;        ///< first restorable index: that of its base, until retention raises it
  std::uint64_t last = 0;         ///< its last entry
  std::uint64_t last_time_ms = 0; ///< log time of that entry
  std::uint64_t branch = 1;
  /// When a source last confirmed this run, or its branch was found abandoned, by the source's clock. 0: neither happened.
  std::uint64_t until_ms = 0;
  bool operator==(const backup_run&) const = default;
};

/// Moments that the folder cannot restore: the source had cut the entries before they were fetched.
struct backup_gap {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  bool operator==(const backup_gap&) const = default;
};

/// backup.json.
struct backup_record {
  static constexpr std::uint64_t newest_format = 2;
  static constexpr std::size_t most_runs = 4096;

  std::string cluster_id;       ///< of the log; another cluster's never comes into this folder
  msg::epoch epoch;             ///< the highest one that was seen
  std::vector<backup_run> runs; ///< by number, ascending; at least one
  std::uint64_t format =
      newest_format;           ///< format 1 has none of the following fields, nor a run's branch and until_ms
  std::string source{};        ///< ConsensusID of the last source
  std::uint64_t dissolved = 0; ///< index of the last `ha dissolve` before `epoch`; epochs restart there
  std::uint64_t branch = 1;    ///< of the next run
  std::uint64_t key_files = 0; ///< how many keys/ must hold
  bool unconfirmed = false;    ///< the log ends at an index that no source confirmed as current
  bool operator==(const backup_record&) const = default;
};
[[nodiscard]] std::string to_json(const backup_record& record);
/// Nothing for what is no such record, or of a newer format.
[[nodiscard]] std::optional<backup_record> parse_backup(std::string_view json);
/// The run that reaches furthest in a branch (0: the current one). Null if there is no such branch.
[[nodiscard]] const backup_run* head_run(const backup_record& record, std::uint64_t branch = 0);
/// Adds the member "Sha256" to a JSON object: the digest of the object without it.
[[nodiscard]] std::string with_checksum(std::string object);
[[nodiscard]] bool has_checksum(std::string_view object);

/// By branch, then ascending. Pure.
[[nodiscard]] std::vector<backup_gap> gaps_of(const backup_record& record);

[[nodiscard]] std::string run_path(const std::string& folder, std::uint64_t number);
[[nodiscard]] std::string content_path(const std::string& folder, const msg::blob_id& id);

/// Throws failure when the folder holds no backup, or one that this program cannot read.
[[nodiscard]] backup_record read_backup(const std::string& folder);
/// Durable on return. Throws failure.
void write_backup(const std::string& folder, const backup_record& record);

/// Removes content that is not in `named`.
void drop_content(const std::string& folder, const std::set<msg::blob_id>& named);

/// A moment to restore to.
struct restore_target {
  std::optional<std::uint64_t> index;   ///< up to this entry
  std::optional<std::uint64_t> time_ms; ///< up to the last entry that is not later; neither: up to the end
  std::uint64_t branch = 0;             ///< 0: the newest branch that has the target
};
/// Of "latest", an index, or a time as RFC 3339 has it. Throws failure.
[[nodiscard]] restore_target read_target(const std::string& word);

} // namespace holdfast::cli
