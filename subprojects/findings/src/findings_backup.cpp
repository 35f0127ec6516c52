// Findings about backups that are expected and do not happen. Members report the causes as errors named backup_*.
#include "findings/findings_parts.hpp"
#include "store/backup_jobs.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::findings {

namespace {

constexpr const char* timer_remedy = "check `systemctl status holdfast-backup.timer holdfast-backup` on "
                                     "every member; if the timer was disabled "
                                     "on purpose, run `holdfast backup forget timer`";
constexpr const char* job_remedy =
    "see the log of that backup on its host; if it was retired on purpose, run `holdfast backup forget NAME`";
constexpr const char* other_cluster_remedy =
    "if the hosts have lost their data, restore that backup (recover/total-loss.md in the manual). To keep "
    "this cluster instead, run `holdfast backup archive DIR` on that host, then `systemctl start "
    "holdfast-backup`";

void examine_backup_errors(const examined_member& member, std::vector<finding>& out) {
  // Without an active member, its records are outdated and no backup can succeed: that is the finding.
  const bool current = !member.health.consensus.active_id.empty();
  for (const auto& row : member.health.errors) {
    if (row.event == "backup_timer_failed" && row.reason.find(msg::other_cluster_phrase) != std::string::npos)
      out.push_back({"backup-other-cluster", severity::error, member.id,
                     "makes no backups: " + row.reason.substr(0, row.reason.find(". ")),
                     other_cluster_remedy});
    else if (row.event == "backup_timer_failed")
      out.push_back({"backup-failed", severity::warning, member.id, "its last backup failed: " + row.reason,
                     "on that host, see `journalctl -u holdfast-backup`, fix the cause, and run `systemctl "
                     "start holdfast-backup`"});
    else if (current && row.event == "backup_timer_overdue")
      out.push_back({"backup-old", severity::warning, "", row.reason, timer_remedy});
    else if (current && row.event == "backup_job_failed")
      out.push_back({"backup-failed", severity::warning, "", row.reason, job_remedy});
    else if (current && row.event == "backup_job_lost")
      out.push_back(
          {"backup-missing", severity::warning, "", row.reason,
           "on every member, run `systemctl enable --now holdfast-backup.timer` and `systemctl start "
           "holdfast-backup`"});
    else if (current && row.event == "backup_job_overdue")
      out.push_back({"backup-missing", severity::warning, "", row.reason, job_remedy});
  }
}

} // namespace

void examine_backups(const std::vector<examined_member>& members, std::vector<finding>& out) {
  // This needs no timer on the reporting host, and works with the reports of earlier releases.
  std::uint64_t age_s = 0;
  for (const auto& member : members)
    age_s = std::max(age_s, member.health.backup_age_s.value_or(0));
  if (age_s >= 2 * day_s)
    out.push_back({"backup-old", severity::warning, "",
                   fmt::format("the last backup is {} days old", age_s / day_s), timer_remedy});
  for (const auto& member : members) {
    if (member.error.empty())
      examine_backup_errors(member, out);
  }
}

} // namespace holdfast::findings
