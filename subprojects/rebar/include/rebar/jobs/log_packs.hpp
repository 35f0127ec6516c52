// Short job logs share a file, called a pack; a file for each would exhaust the inodes. Log format 5. Pure; any thread.
//
//   _job_logs/pack-<id>/parts    names the file as a log names its parts, so replication and backups treat both alike
//   _job_log_packs/<id>          {"Size": bytes of the file, "Live": bytes that slices refer to}
//   _job_log_slices/<job uuid>   ["<slices>", "<start of Sha256>", "<start of By>", At, Recurring]
//
// An id is 12 hex digits. A slice is an id followed by offset, size and parts_before, with 6 hex digits each. The width is
// fixed so that repacking never grows the store. The other values are the head's "Last" (job_log.hpp): packing the last
// piece of a log removes its head, which leaves one small object for each job.
//
// Invariant: Live is the sum of the pack's slices, and the pack is removed together with its last slice.
#pragma once

#include "rebar/jobs/log_head.hpp"
#include "store/file_records.hpp"

#include <vector>

namespace holdfast::api {

inline constexpr std::string_view log_packs_prefix = "_job_log_packs";
inline constexpr std::string_view log_slices_prefix = "_job_log_slices";
/// A pack is complete with this many bytes or logs.
inline constexpr std::size_t pack_bytes = std::size_t{1} << 20;
inline constexpr std::size_t pack_logs = 1000;
/// Of one log, so that one write can release them all.
inline constexpr std::size_t most_slices = 128;

/// False in a cluster whose upgrade is not finished.
[[nodiscard]] bool format_has_packs(const msg::object_view& view);

struct log_slice {
  std::uint64_t pack = 0;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  std::uint64_t parts_before = 0; ///< how many of the log's own files precede it
  bool operator==(const log_slice&) const = default;
};

struct packed_log {
  std::vector<log_slice> slices;
  last_put last; ///< abbreviated
};
[[nodiscard]] packed_log read_packed_log(const msg::object_view& view, std::string_view job);
void put_packed_log(transaction_draft& draft, std::string_view job, const packed_log& log);
/// Removes the slices of a log, and the packs that have no others.
void drop_packed_log(transaction_draft& draft, std::string_view job);

struct log_pack {
  std::uint64_t id = 0;
  msg::blob file;
};
[[nodiscard]] std::uint64_t unused_pack_id(const msg::object_view& view);
[[nodiscard]] std::optional<msg::blob> pack_file(const msg::object_view& view, std::uint64_t id);
/// Counts new slices, and creates the pack with its first ones. False if the id belongs to another file.
[[nodiscard]] bool retain_pack(transaction_draft& draft, const log_pack& pack, std::uint64_t bytes);

/// A pack of which at least a quarter belongs to deleted jobs.
struct sparse_pack {
  msg::blob file;
  std::vector<std::pair<std::string, log_slice>> slices; ///< by job
  std::uint64_t live = 0;
};
/// What repacking would free. O(packs).
[[nodiscard]] std::uint64_t sparse_bytes(const msg::object_view& view);

struct pack_survey {
  std::vector<std::vector<sparse_pack>> groups; ///< each fits into one new pack
  std::vector<std::string> orphans;             ///< jobs that an earlier release deleted without their slices
};
/// Reads the slices of all jobs. The size of the result is bounded, so a further survey may find more.
[[nodiscard]] pack_survey survey_packs(const msg::object_view& view);

/// `to` holds the slices of `from` in order. Those that were deleted meanwhile are left out.
[[nodiscard]] msg::transaction plan_repack(const msg::view_ptr& view, const std::vector<sparse_pack>& from,
                                           const log_pack& to);
[[nodiscard]] msg::transaction plan_orphan_removal(const msg::view_ptr& view,
                                                   const std::vector<std::string>& jobs);

} // namespace holdfast::api
