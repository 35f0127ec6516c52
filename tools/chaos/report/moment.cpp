#include "tools/chaos/report/moment.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace holdfast::chaos {

namespace {

/// A member that is down or paused is not asked, so its last answer must expire.
constexpr std::int64_t role_sample_lasts = 2'000'000'000;

std::string describe_active(const run_record& run, std::int64_t at) {
  std::set<unsigned> active;
  for (const auto& sample : run.roles) {
    if (sample.asked > at || sample.answered < at - role_sample_lasts)
      continue;
    if (sample.active)
      active.insert(sample.member);
    else
      active.erase(sample.member);
  }
  if (!active.empty())
    return fmt::format("active: member {}", fmt::join(active, " and member "));
  const auto next =
      std::ranges::find_if(run.roles, [at](const role_sample& one) { return one.active && one.asked > at; });
  return next == run.roles.end() ? "active: none"
                                 : fmt::format("active: none in the last sample, and member {} by {}",
                                               next->member, instant(next->answered));
}

/// Without a lasting fault, the one that ended last is the likely cause.
std::string describe_faults(const run_record& run, std::int64_t at) {
  std::vector<std::string> present;
  for (const auto& one : run.faults) {
    if (one.from <= at && at < one.until)
      present.push_back(to_text(one) + " since " + instant(one.from));
  }
  auto out = present.empty() ? "faults: none" : fmt::format("faults: {}", fmt::join(present, "; "));
  const auto is_earlier = [at](const timeline_event& one) { return one.took_effect && one.at <= at; };
  if (const auto last = std::find_if(run.events.rbegin(), run.events.rend(), is_earlier);
      last != run.events.rend())
    out += fmt::format("; the last action was '{}' at {}", last->what, instant(last->at));
  return out;
}

std::string describe_findings(const run_record& run, std::int64_t at) {
  std::map<std::string, std::set<unsigned>> reporters;
  for (const auto& one : run.findings) {
    if (one.from <= at && at < one.until)
      reporters[to_text(one)].insert(one.reporter);
  }
  std::vector<std::string> parts;
  parts.reserve(reporters.size());
  for (const auto& [finding, members] : reporters)
    parts.push_back(fmt::format("{} (at member {})", finding, fmt::join(members, ",")));
  return parts.empty() ? "findings: none" : fmt::format("findings: {}", fmt::join(parts, "; "));
}

} // namespace

std::string to_text(const logged_finding& found) {
  return found.subject.empty() ? found.rule : found.rule + " of " + found.subject;
}

std::vector<std::string> describe_moment(const run_record& run, std::int64_t at) {
  return {describe_active(run, at), describe_faults(run, at), describe_findings(run, at)};
}

} // namespace holdfast::chaos
