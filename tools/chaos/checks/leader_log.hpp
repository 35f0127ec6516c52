// Reads from a member's log which terms it led. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::chaos {

struct leadership {
  std::int64_t unix_ns = 0; ///< by the member's wall clock
  std::uint64_t term = 0;
  std::string cluster; ///< the member's at that time: before it joined it was one of its own; empty: unknown
};

/// The lines `time=… event=role now=leader term=N …` of a log, in order; the cluster is that of the last
/// `event=consensus_started … cluster=ID …` before. Lines that cannot be read are left out.
[[nodiscard]] std::vector<leadership> leaderships(std::string_view log);

/// A warning or an error, from the log line that began it to the one that ended it.
struct logged_finding {
  static constexpr std::int64_t open = std::numeric_limits<std::int64_t>::max();
  unsigned reporter = 0;
  std::string rule;
  std::string subject; ///< a member's name; empty: the cluster
  std::int64_t from = 0;
  std::int64_t until = open;
};

/// Takes one line of the log of member `reporter`.
void note_finding(std::vector<logged_finding>& record, unsigned reporter, std::string_view line, std::int64_t at);
/// For a daemon that has exited.
void end_findings(std::vector<logged_finding>& record, unsigned reporter, std::int64_t at);

} // namespace holdfast::chaos
