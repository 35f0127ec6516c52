// The backups that a cluster expects, apart from the turn of its timers (backup_record.hpp). In the replicated store:
//
//   _cluster  backup-job/<name>  {Name, MaxAgeS, SinceMs, MadeMs, Error}
//   _cluster  backup-host/<id>   {}: the timer of the member with this ConsensusID has made a backup. From log format 6 on
//
// Earlier releases replicate these records and ignore them. Pure; any thread.
#pragma once

#include "store/cluster_records.hpp"
#include "util/json_fields.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

inline constexpr std::string_view backup_job_keys = "backup-job/";
/// The name that the timers of all members share.
inline constexpr std::string_view timer_job = "timer";
inline constexpr std::string_view backup_host_keys = "backup-host/";
inline constexpr std::uint64_t backup_host_format = 6;
/// Part of a timer's failure if it has kept such a backup. The finding backup-other-cluster depends on it.
inline constexpr std::string_view other_cluster_phrase = "holds the backup of another cluster";

struct backup_job {
  static constexpr std::size_t most = 64;
  static constexpr std::size_t longest_name = 300;
  static constexpr std::size_t longest_error = 1000;

  std::string name{};
  std::uint64_t max_age_s = 0;
  std::uint64_t since_ms = 0; ///< Unix time of its first report, or of the restore of this cluster
  std::uint64_t made_ms = 0;  ///< Unix time of its last success; 0: never
  std::string error{};        ///< of its last report

  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "MaxAgeS", self.max_age_s, "SinceMs", self.since_ms, "MadeMs", self.made_ms);
    map("Error", self.error);
  }
  [[nodiscard]] std::string key() const { return std::string(backup_job_keys) + name; }
  /// A time in the future counts like one in the past, so that a wrong clock hides nothing.
  [[nodiscard]] bool is_overdue(std::uint64_t now_ms) const {
    const auto last = made_ms != 0 ? made_ms : since_ms;
    return (std::max(now_ms, last) - std::min(now_ms, last)) / 1000 >= max_age_s;
  }
};

[[nodiscard]] inline std::vector<backup_job> read_backup_jobs(const object_view& view) {
  std::vector<backup_job> out;
  view.scan(cluster_prefix, backup_job_keys, [&out](std::string_view key, const object_ref& object) {
    if (!key.starts_with(backup_job_keys))
      return false;
    if (auto job = json::decode<backup_job>(object->json))
      out.push_back(std::move(*job));
    return true;
  });
  return out;
}

} // namespace holdfast::msg
