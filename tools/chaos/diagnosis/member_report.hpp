// The findings that one output gave at one member. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::chaos {

struct reported_finding {
  std::string rule;
  std::string severity;
  unsigned member = 0; ///< 0: the cluster
  std::string what{};
  std::string remedy{};
  std::string cause{}; ///< a rule; empty: it is a cause itself

  [[nodiscard]] bool is_note() const { return severity == "note"; }
};

enum class report_source : std::uint8_t { console, metrics, status, doctor };

struct member_report {
  unsigned at = 0;
  report_source source = report_source::console;
  std::vector<reported_finding> findings{}; ///< from the metrics, only rules and severities
  bool reaches_all = false;                 ///< the command ran on a host whose links have no faults
};

/// "status at member 2"
[[nodiscard]] std::string describe(const member_report& report);
/// The numbers of the members that `text` names.
[[nodiscard]] std::set<unsigned> members_in(std::string_view text);

/// A line of the console stream, or an element of `Findings`.
[[nodiscard]] reported_finding parse_finding(std::string_view json);
/// From `status -F json` or `doctor -F json`.
[[nodiscard]] std::vector<reported_finding> parse_findings(std::string_view json);
[[nodiscard]] std::vector<reported_finding> parse_finding_metrics(const std::string& text);

} // namespace holdfast::chaos
