#include "tools/backup/retention.hpp"

#include "tools/backup/content_index.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace holdfast::cli {

std::vector<std::string> expire_backup(const std::string& folder, backup_record& record,
                                       std::uint64_t horizon_ms) {
  std::vector<std::string> expired;
  std::vector<backup_run> kept;
  const auto head = head_run(record)->number;
  const auto open = record.runs.back().number;
  for (auto run : record.runs) {
    auto first = run.last + 1;
    if (run.number == head || run.number == open || std::max(run.last_time_ms, run.until_ms) >= horizon_ms) {
      const auto log = replay_run(run_path(folder, run.number), {run.last, horizon_ms});
      first = log.error.empty() && log.time_ms != 0 ? std::max(log.index, run.first) : run.first;
    }
    if (first > run.first)
      expired.push_back(
          fmt::format("--keep expired indexes {} to {} of branch {}", run.first, first - 1, run.branch));
    run.first = first;
    if (run.first <= run.last)
      kept.push_back(run);
  }
  if (expired.empty())
    return expired;
  record.runs = std::move(kept);
  write_backup(folder, record);

  std::error_code ignored; // the next expiry tries again
  for (std::uint64_t number = 1; number < open; ++number) {
    if (std::ranges::count(record.runs, number, &backup_run::number) == 0)
      std::filesystem::remove_all(run_path(folder, number), ignored);
  }
  std::set<msg::blob_id> needed;
  for (const auto& run : record.runs) {
    const auto content = scan_content(folder, run);
    if (!content.log.error.empty()) { // the unreadable part may need any content
      expired.push_back("no file content was deleted, because " + content.log.error);
      return expired;
    }
    for (const auto& use : content.uses)
      needed.insert(use.first);
  }
  drop_content(folder, needed);
  return expired;
}

} // namespace holdfast::cli
