#include "tools/backup/backup_work.hpp"

#include "tools/backup/backup_index.hpp"
#include "tools/backup/content_index.hpp"
#include "tools/backup/moment.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

namespace holdfast::cli {

namespace {

struct listed_range {
  std::uint64_t branch = 0;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::uint64_t from_ms = 0;
  std::uint64_t to_ms = 0;
  std::string missing; ///< empty: every index in it is restorable
};

std::vector<listed_range> missing_ranges(const std::string& folder, const backup_run& run,
                                         const run_content& content) {
  std::vector<listed_range> out;
  for (const auto& [id, use] : content.uses) {
    std::error_code absent;
    if (use.in_log || std::filesystem::file_size(content_path(folder, id), absent) == use.what.size)
      continue;
    for (const auto& range : use.ranges)
      out.push_back({run.branch, range.from, range.to, 0, 0, use.name});
  }
  if (!content.log.error.empty())
    out.push_back({run.branch, std::max(run.first, content.log.index + 1), run.last, 0, 0, "log entries"});
  std::ranges::sort(out, {}, &listed_range::from);
  return out;
}

void add_ranges(const std::string& folder, const backup_run& run, std::vector<listed_range>& out) {
  auto content = scan_content(folder, run);
  auto next = std::max<std::uint64_t>(run.first, 1);
  const auto path = run_path(folder, run.number);
  content.times[next] = replay_run(path, {next, std::nullopt}).time_ms;
  if (content.times[next] == 0) // the first entries of a log have no time
    content.times[next] = replay_run(path, {std::nullopt, 0}).next_time_ms;
  content.times[content.log.index + 1] = content.log.time_ms + 1;
  content.times[run.last + 1] = run.last_time_ms + 1;
  const auto add = [&](std::uint64_t from, std::uint64_t to, const std::string& missing) {
    if (from <= to)
      out.push_back({run.branch, from, to, content.times[from],
                     std::max(content.times[to + 1], content.times[from] + 1) - 1, missing});
  };
  for (const auto& range : missing_ranges(folder, run, content)) {
    add(next, range.from - 1, {});
    add(range.from, range.to, range.missing);
    next = std::max(next, range.to + 1);
  }
  add(next, run.last, {});
}

/// Runs overlap. The result has each restorable index once, and omits a loss that another run makes up for.
std::vector<listed_range> merge_ranges(std::vector<listed_range> ranges) {
  std::ranges::sort(ranges, {}, [](const listed_range& one) {
    return std::tuple(one.branch, one.from, !one.missing.empty());
  });
  std::vector<listed_range> out;
  for (auto& one : ranges) {
    auto* last = !out.empty() && out.back().branch == one.branch ? &out.back() : nullptr;
    if (last != nullptr && last->missing.empty() && one.to <= last->to)
      continue;
    if (last != nullptr && last->missing == one.missing && one.from <= last->to + 1) {
      last->to = std::max(last->to, one.to);
      last->to_ms = std::max(last->to_ms, one.to_ms);
    } else {
      out.push_back(std::move(one));
    }
  }
  return out;
}

} // namespace

document list_backup(const std::string& folder) {
  const auto record = require_backup_index(folder).record;
  const auto& head = *head_run(record);
  std::vector<listed_range> ranges;
  for (const auto& run : record.runs)
    add_ranges(folder, run, ranges);
  std::vector<std::string> rows;
  for (const auto& one : merge_ranges(std::move(ranges))) {
    const auto* state = one.branch != head.branch ? "abandoned"
                        : record.unconfirmed      ? "unconfirmed"
                                                  : "current";
    rows.push_back(msg::json_object()
                       .number("Branch", one.branch)
                       .text("State", state)
                       .number("From", one.from)
                       .number("To", one.to)
                       .text("FromTime", moment_text(one.from_ms))
                       .text("ToTime", moment_text(one.to_ms))
                       .flag("Restorable", one.missing.empty())
                       .text("Missing", one.missing)
                       .take());
  }
  return parse_json(msg::json_list(rows), "the list of ranges");
}

} // namespace holdfast::cli
