#include "tools/chaos/report/report.hpp"

#include "tools/chaos/checks/coverage.hpp"
#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/report/moment.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>

namespace holdfast::chaos {

namespace {

[[gnu::format(printf, 1, 2)]] std::string line(const char* format, ...) {
  char out[512];
  va_list arguments;
  va_start(arguments, format);
  std::vsnprintf(out, sizeof out, format, arguments);
  va_end(arguments);
  return std::string(out) + "\n";
}

std::string figures(const char* name, const latency_summary& of) {
  return line("  %-7s %8zu done, %5zu refused, %5zu unknown; p50 %.1f ms, p99 %.1f ms, longest %.0f ms", name,
              of.acknowledged, of.refused, of.unknown, of.median_ms, of.p99_ms, of.longest_ms);
}

/// Faults that were aimed at a member that was down already, or at none, do not count.
std::string load_line(const run_outcome& run) {
  const auto& record = run.record;
  std::size_t total = 0;
  std::string kinds;
  for (const auto& [name, count] : count_faults(record)) {
    total += count;
    kinds += fmt::format("{} {} {}", kinds.empty() ? ":" : ",", name, count);
  }
  return fmt::format("  {} members, {} {} in {:.1f} s of load{}\n", run.what.cluster.members, total, total == 1 ? "fault" : "faults",
                     static_cast<double>(record.load_until - record.load_from) / 1e9, kinds);
}

std::string check_lines(const check_result& check, const run_record& record) {
  auto out = fmt::format("  {:<4} {:<14} {}\n", !check.passed ? "BAD" : check.details.empty() ? "ok" : "warn", check.name, check.summary);
  for (const auto& detail : check.details)
    out += "       " + detail + "\n";
  if (!check.at)
    return out;
  out += "       the state at " + instant(*check.at) + ":\n";
  for (const auto& text : describe_moment(record, *check.at))
    out += "         " + text + "\n";
  return out;
}

/// Inconclusive checks with the same reason share a line.
std::vector<skipped_check> all_skipped(const judged& verdict) {
  std::vector<skipped_check> out;
  for (const auto& check : verdict.checks) {
    if (!check.is_inconclusive())
      continue;
    if (const auto same = std::ranges::find(out, check.lacks, &skipped_check::reason); same != out.end())
      same->names += ", " + check.name;
    else
      out.push_back({check.name, check.lacks});
  }
  out.insert(out.end(), verdict.skipped.begin(), verdict.skipped.end());
  return out;
}

std::string fault_lines(const run_record& record) {
  constexpr std::size_t most = 40;
  const std::chrono::sys_seconds zero{std::chrono::seconds(record.unix_ns_at_zero / 1'000'000'000)};
  auto out = fmt::format("  times count from the start of the load, which the logs show as {:%FT%T}.{:03}Z\n",
                         fmt::gmtime(std::chrono::system_clock::to_time_t(zero)), record.unix_ns_at_zero / 1'000'000 % 1000);
  std::size_t count = 0;
  for (const auto& event : record.events) {
    const bool has_failed = event.act && !event.act->drawn && !event.failure.empty();
    if ((has_failed || (event.took_effect && event.act && !fault_name(*event.act).empty())) && ++count <= most)
      out += fmt::format("  {:>10}  {}\n", instant(event.at), event.what);
  }
  return count <= most ? out : out + fmt::format("  and {} more faults, which run.jsonl lists\n", count - most);
}

} // namespace

std::string summary_text(const run_outcome& run, const std::string& repeat) {
  std::string out = line("%s  %s (%s, seed %llu)", run.passed() ? "PASSED" : "FAILED", run.what.story.c_str(),
                         run.what.file.c_str(), static_cast<unsigned long long>(run.seed));
  if (!run.error.empty())
    out += "  the run did not finish: " + run.error + "\n";
  if (!run.restored.empty())
    out += "  started from the backup at " + run.restored + "\n";
  const auto& record = run.record;
  if (record.load_until > 0) {
    out += load_line(run);
    out += figures("writes", summarize(record.ticks, true));
    out += figures("reads", summarize(record.ticks, false));
  }
  for (const auto& check : run.verdict.checks)
    out += check.is_inconclusive() ? "" : check_lines(check, record);
  for (const auto& one : all_skipped(run.verdict))
    out += "  skip " + one.names + ": " + one.reason + "\n";
  for (const auto& one : run.verdict.failovers)
    out += one.took ? line("  no write for %6.0f ms after '%s'", static_cast<double>(*one.took) / 1e6,
                           one.after.c_str())
                    : line("  no write at all between '%s' and the next fault", one.after.c_str());
  for (const auto& one : run.verdict.figures) {
    using in_seconds = std::chrono::duration<double>;
    const auto name = std::filesystem::path(run.what.file).stem().string() + ": " + one.name;
    out += R"(figure: {"name": )" + json_string(name) +
           line(R"(, "value": %.3f, "unit": "s", "at_most": %.3f, "at_least": null})",
                in_seconds{one.took}.count(), in_seconds{one.bound}.count());
  }
  if (!run.passed() && !record.events.empty())
    out += fault_lines(record);
  if (!run.passed())
    out += "  repeat: " + repeat + "\n";
  return out;
}

} // namespace holdfast::chaos
