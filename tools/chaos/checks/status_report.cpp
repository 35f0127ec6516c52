#include "tools/chaos/checks/status_report.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <utility>

namespace holdfast::chaos {

namespace {

bool can_elect(const cluster_health& truth) {
  return std::ranges::any_of(truth.members, [&truth](const member_health& leader) {
    const auto reached = std::ranges::count_if(truth.members, [&](const member_health& other) {
      return other.well && !truth.blocked.contains({leader.number, other.number}) &&
             !truth.blocked.contains({other.number, leader.number});
    });
    return leader.well && !leader.observer && reached * 2 > std::ssize(truth.members);
  });
}

/// Tries every set of `failures` members from position `first` on.
bool survives(cluster_health& truth, unsigned failures, std::size_t first) {
  bool survived = can_elect(truth);
  for (auto at = first; survived && failures > 0 && at < truth.members.size(); ++at) {
    const bool was_well = std::exchange(truth.members[at].well, false);
    survived = survives(truth, failures - 1, at + 1);
    truth.members[at].well = was_well;
  }
  return survived;
}

bool names_clock_of(const std::string& output, unsigned member) {
  std::istringstream lines(output);
  for (std::string text; std::getline(lines, text);) {
    if (text.find("server-" + std::to_string(member) + ": ") != std::string::npos &&
        text.find("[clock-skew]") != std::string::npos)
      return true;
  }
  return false;
}

} // namespace

unsigned true_tolerance(cluster_health truth) {
  unsigned failures = 0;
  while (survives(truth, failures + 1, 0))
    ++failures;
  return failures;
}

std::string status_defect(const status_sample& sample) {
  constexpr std::string_view label = "failure tolerance ";
  const bool says_writable = sample.exit_code != 2;
  if (says_writable != sample.writes_work)
    return "status exits " + std::to_string(sample.exit_code) + ", but writes " +
           (sample.writes_work ? "work" : "fail");
  if (!says_writable)
    return {};
  if (sample.output.find("writes are unavailable") != std::string::npos)
    return "a finding says that writes are unavailable, but they work";
  for (const auto member : sample.wrong_clocks) {
    if (!names_clock_of(sample.output, member))
      return "no finding names the wrong clock of member " + std::to_string(member);
  }
  const auto at = sample.output.find(label);
  if (at == std::string::npos)
    return sample.output.find("standby of a pair") == std::string::npos
               ? "status reports no failure tolerance"
               : "";
  const auto reported = std::strtoul(sample.output.c_str() + at + label.size(), nullptr, 10);
  if (reported > sample.true_tolerance)
    return "status reports failure tolerance " + std::to_string(reported) + ", but it is " +
           std::to_string(sample.true_tolerance);
  return {};
}

} // namespace holdfast::chaos
