#include "etcd/timeline.hpp"

#include "etcd/import.hpp"
#include "store/cluster_records.hpp"
#include "store/key_records.hpp"
#include "store/standby_records.hpp"

#include <algorithm>

namespace holdfast::etcd {

namespace {

constexpr std::int64_t least_step = std::int64_t{1} << 32U;
constexpr std::int64_t us_per_revision = 20;

/// Counts from 2024, and reaches first_rounded_revision in 2087.
std::int64_t clock_revision(std::int64_t unix_us) {
  constexpr std::int64_t year_2024_us = 1'704'067'200'000'000;
  return (unix_us - year_2024_us) / us_per_revision;
}

/// A fixed step would repeat revisions when one backup is restored twice. The clock does not, because writes wait for it.
std::int64_t revision_after_loss(std::int64_t revision, std::int64_t unix_us) {
  if (revision >= first_rounded_revision) // release 0.4.0 has moved it to the time in microseconds
    return unix_us > revision ? unix_us : revision + least_step;
  const auto by_clock = clock_revision(unix_us);
  if (by_clock > std::max(revision, least_step) && by_clock < first_rounded_revision / 100 * 99)
    return by_clock;
  // The clock is wrong, or was. It still tells two restores of one backup apart.
  return revision + least_step + std::max<std::int64_t>(unix_us, 0) / us_per_revision % (16 * least_step);
}

} // namespace

std::uint64_t stable_id(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325U; // FNV-1a
  for (const char byte : text)
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  return std::max<std::uint64_t>(hash, 1);
}

const store_marks& marks_reader::read(const msg::object_view& view) {
  std::array records{view.get(msg::key_state_prefix, msg::timeline_key),
                     view.get(msg::cluster_prefix, msg::global_key),
                     view.get(msg::cluster_prefix, msg::fence_key)};
  if (records == records_)
    return marks_;
  records_ = std::move(records);
  const auto& [restore, global, fence] = records_;
  marks_ = {};
  if (restore)
    marks_.line.restore = stable_id(restore->json);
  if (msg::global_record cluster; global && msg::parse_record(global->json, cluster)) {
    marks_.line.cluster = stable_id(cluster.cluster_id);
    marks_.needs_upgrade = cluster.consensus_enabled && cluster.format < log_format;
    marks_.allows_large = !cluster.consensus_enabled || cluster.format >= large_work_format;
  }
  if (const auto epochs = fence ? msg::parse_fence(fence->json) : std::nullopt) {
    marks_.line.epoch = epochs->now.which.number;
    const auto handover = view.get(msg::cluster_prefix, msg::handover_key); // written with the fence
    marks_.failed_over =
        marks_.line.epoch > 1 && (!handover || msg::number_of(*handover) != marks_.line.epoch);
  }
  return marks_;
}

bool is_servable(const head_record& head, const store_marks& marks) {
  const auto& before = head.line;
  const auto& now = marks.line;
  const bool recovered = before.cluster != 0 && now.cluster != 0 && before.cluster != now.cluster;
  // Only the current epoch says how it began.
  const bool skipped_epoch = before.epoch != 0 && now.epoch != before.epoch + 1;
  const bool failed_over =
      now.epoch != 0 && now.epoch != before.epoch && (marks.failed_over || skipped_epoch);
  return head.cluster_id != 0 && before.restore == now.restore && !recovered && !failed_over;
}

void take_over(head_record& head, const store_marks& marks, std::uint64_t random, std::int64_t unix_us) {
  if (!is_servable(head, marks)) {
    // Clients may know revisions of a keyspace that was created after the backup.
    if (head.cluster_id != 0 || marks.line.restore != 0) {
      if (head.importing == import_state::running)
        head.importing = import_state::discarding;
      head.revision = revision_after_loss(head.revision, unix_us);
      head.compacted = head.revision;
      retain_from(head, head.revision);
    }
    head.cluster_id = std::max<std::uint64_t>(random, 1);
  }
  head.line = marks.line;
  ++head.term;
}

bool is_ahead_of_clock(std::int64_t revision, std::int64_t unix_us) {
  constexpr std::int64_t one_batch = 4096; // a greater lead does not come from writes
  const auto lead = revision - clock_revision(unix_us);
  return revision > least_step && lead > 0 && lead <= one_batch;
}

} // namespace holdfast::etcd
