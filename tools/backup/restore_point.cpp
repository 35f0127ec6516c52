#include "tools/backup/restore_point.hpp"

#include "tools/backup/moment.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace holdfast::cli {

namespace {

class point_finder {
public:
  point_finder(const std::string& folder, const backup_record& record, std::uint64_t only_branch,
               bool partial)
      : folder_(folder), partial_(partial) {
    for (const auto& run : record.runs) {
      if (only_branch == 0 || run.branch == only_branch)
        branches_[run.branch].push_back(run);
    }
    for (auto& branch : branches_)
      std::ranges::sort(branch.second, std::greater{},
                        [](const backup_run& run) { return std::pair(run.last, run.number); });
    if (branches_.empty())
      throw failure{
          fmt::format("{} has no branch {}: see {}", folder, only_branch, backup_command("list", folder))};
  }

  [[nodiscard]] restore_point latest() const { return at_index(newest(), newest().front().last); }

  [[nodiscard]] restore_point by_index(std::uint64_t index) const {
    std::vector<std::uint64_t> found;
    for (const auto& branch : branches_) {
      if (std::ranges::any_of(branch.second, [index](const backup_run& run) {
            return run.first <= index && index <= run.last;
          }))
        found.push_back(branch.first);
    }
    if (found.empty())
      refuse_index(index);
    auto out = at_index(branches_.at(found.front()), index);
    if (found.size() > 1)
      out.warnings.push_back(
          fmt::format("index {} exists in branches {} and may differ between them. This is branch {}; "
                      "--branch selects another",
                      index, fmt::join(found, ", "), found.front()));
    return out;
  }

  /// An abandoned branch wins if it has a later write before that time, because clients were then still using it.
  [[nodiscard]] restore_point by_time(std::uint64_t time_ms) const {
    std::optional<restore_point> best;
    for (const auto& branch : branches_) {
      if (best && (!best->log.at_time || branch.second.front().last_time_ms <= best->log.time_ms))
        continue;
      auto point = at_time(branch.second, time_ms);
      if (point && (!best || point->log.time_ms > best->log.time_ms))
        best = std::move(point);
    }
    if (!best)
      refuse_early();
    return std::move(*best);
  }

private:
  using run_list = std::vector<backup_run>; ///< the run that reaches furthest comes first

  [[nodiscard]] const run_list& newest() const { return branches_.begin()->second; }

  [[nodiscard]] replayed_log replay(const backup_run& run, std::uint64_t index,
                                    std::optional<std::uint64_t> time_ms) const {
    const auto path = run_path(folder_, run.number);
    replay_watch watch;
    watch.hash = [&path](std::uint64_t at, bool equal) {
      if (!equal)
        throw failure{fmt::format(
            "{}: the state at index {} differs from the server's. Restore an earlier index", path, at)};
    };
    auto log = replay_run(path, {index, time_ms}, watch);
    if (log.error.empty() && !log.at_time && log.index < index)
      log.error = fmt::format("{} ends at index {} but must reach {}: the backup is incomplete", path,
                              log.index, index);
    return log;
  }

  [[nodiscard]] restore_point at_index(const run_list& runs, std::uint64_t index) const {
    std::string error;
    std::uint64_t readable = 0;
    for (const auto& run : runs) {
      if (run.last < index)
        readable = std::max(readable, run.last);
      if (run.last < index || run.first > index)
        continue;
      auto log = replay(run, index, std::nullopt);
      if (log.error.empty())
        return {run, std::move(log)};
      error = log.error;
      readable = std::max(readable, log.index >= run.first ? log.index : 0);
    }
    return before_corruption(runs, error, readable);
  }

  [[nodiscard]] restore_point before_corruption(const run_list& runs, const std::string& error,
                                                std::uint64_t readable) const {
    if (readable == 0)
      throw failure{error + ". Use another copy of the backup, or another branch: see " +
                    backup_command("list", folder_)};
    if (!partial_)
      throw failure{fmt::format(
          "{0}. The entries after index {1} are missing. Use another copy of the backup, or restore "
          "what precedes them with --to {1} or --partial",
          error, readable)};
    auto out = at_index(runs, readable);
    out.warnings.push_back(fmt::format("{}. The entries after index {} are missing", error, readable));
    return out;
  }

  /// Nothing if the branch begins later.
  [[nodiscard]] std::optional<restore_point> at_time(const run_list& runs, std::uint64_t time_ms) const {
    std::string error;
    std::uint64_t readable = 0;
    std::uint64_t later = 0; // first index of the runs that begin after that time
    for (const auto& run : runs) {
      auto log = replay(run, run.last, time_ms);
      refuse_clock_jump(log, time_ms);
      const bool covered = log.at_time || time_ms <= std::max(run.last_time_ms, run.until_ms);
      if (log.error.empty() && (log.first_time_ms > time_ms || log.index < run.first)) {
        later = later == 0 ? run.first : std::min(later, run.first);
      } else if (!log.error.empty() || (!error.empty() && !covered)) {
        error = error.empty() ? log.error : error;
        readable = std::max(readable, log.index >= run.first ? log.index : 0);
      } else if (!covered && later > run.last + 1) {
        refuse_gap(run, later);
      } else {
        return restore_point{run, std::move(log)};
      }
    }
    if (error.empty())
      return std::nullopt;
    return before_corruption(runs, error, readable);
  }

  static void refuse_clock_jump(const replayed_log& log, std::uint64_t time_ms) {
    constexpr std::int64_t skew_ms = 60'000;
    const bool in_future = log.at_time && log.first_time_ms <= time_ms &&
                           log.next_time_ms > static_cast<std::uint64_t>(msg::wall_ms() + skew_ms);
    if (log.out_of_order != 0 || in_future)
      throw failure{fmt::format(
          "that time is ambiguous, because the server's clock jumped to {}. Restore by index instead: "
          "--to {} omits the writes made during and after the jump, and --to {} includes them",
          moment_text(log.next_time_ms), log.index, std::max(log.out_of_order, log.index + 1))};
  }

  [[noreturn]] static void refuse_gap(const backup_run& before, std::uint64_t next) {
    throw failure{fmt::format(
        "the folder does not have that moment: the server compacted those entries before they were "
        "copied. The nearest are index {} ({}) before it and index {} after it",
        before.last, moment_text(before.last_time_ms), next)};
  }

  [[noreturn]] void refuse_early() const {
    throw failure{fmt::format("the folder does not go back that far: it begins at index {}. See {}",
                              std::ranges::min(newest(), {}, &backup_run::first).first,
                              backup_command("list", folder_))};
  }

  [[noreturn]] void refuse_index(std::uint64_t index) const {
    std::uint64_t next = 0;
    for (const auto& run : newest()) {
      if (run.last < index && next != 0)
        refuse_gap(run, next);
      if (run.last < index)
        throw failure{fmt::format("the folder does not have index {}: it ends at index {} ({})", index,
                                  run.last, moment_text(run.last_time_ms))};
      next = next == 0 ? run.first : std::min(next, run.first);
    }
    refuse_early();
  }

  const std::string& folder_;
  bool partial_;
  std::map<std::uint64_t, run_list, std::greater<>> branches_;
};

} // namespace

restore_point find_restore_point(const std::string& folder, const backup_record& record,
                                 const restore_target& to, bool partial) {
  const point_finder finder(folder, record, to.branch, partial);
  auto out = to.index     ? finder.by_index(*to.index)
             : to.time_ms ? finder.by_time(*to.time_ms)
                          : finder.latest();
  const auto& head = *head_run(record);
  if (out.run.branch != head.branch)
    out.warnings.push_back(fmt::format("this is the abandoned branch {}; the service continued on branch {}",
                                       out.run.branch, head.branch));
  else if (head.branch > 1 && head_run(record, head.branch - 1) != nullptr)
    out.warnings.emplace_back(
        "the folder also has an abandoned branch with writes that this one lacks: see " +
        backup_command("list", folder));
  const bool open_ended = !to.index && !out.log.at_time && out.run.number == head.number &&
                          to.time_ms.value_or(UINT64_MAX) > head.until_ms;
  if (!record.unconfirmed || !open_ended)
    return out;
  const auto text =
      fmt::format("writes after index {} ({}) may be missing: the last backup was interrupted, or its source "
                  "was not confirmed as current",
                  head.last, moment_text(head.last_time_ms));
  if (!partial)
    throw failure{
        fmt::format("{}. Run the backup again, or accept this with --to {} or --partial", text, head.last)};
  out.warnings.push_back(text);
  return out;
}

replayed_log replay_to(const std::string& folder, const backup_record& record, const restore_target& to) {
  return find_restore_point(folder, record, to, false).log;
}

} // namespace holdfast::cli
