#include "tools/chaos/diagnosis/member_report.hpp"

#include "util/json_value.hpp"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <sstream>

namespace holdfast::chaos {

namespace {

reported_finding finding_of(const json::value& row) {
  const auto named =
      members_in(json::text_at(row, row.IsObject() && row.HasMember("MemberName") ? "MemberName" : "Name"));
  return {json::string_at(row, "Rule"), json::string_at(row, "Severity"), named.empty() ? 0 : *named.begin(),
          json::string_at(row, "What"), json::string_at(row, "Remedy"),   json::string_at(row, "Cause")};
}

std::string label_of(const std::string& line, const std::string& name) {
  const auto from = line.find(name + "=\"") + name.size() + 2;
  return line.substr(from, line.find('"', from) - from);
}

} // namespace

std::string describe(const member_report& report) {
  constexpr std::array sources{"the console stream", "the metrics", "status", "doctor"};
  return fmt::format("{} at member {}", sources.at(static_cast<std::size_t>(report.source)), report.at);
}

std::set<unsigned> members_in(std::string_view text) {
  constexpr std::string_view prefix = "server-";
  std::set<unsigned> out;
  for (auto at = text.find(prefix); at != std::string_view::npos; at = text.find(prefix, at + 1)) {
    unsigned number = 0;
    if (std::from_chars(text.data() + at + prefix.size(), text.data() + text.size(), number).ec ==
        std::errc{})
      out.insert(number);
  }
  return out;
}

reported_finding parse_finding(std::string_view json) {
  const auto parsed = json::parse(json);
  return parsed ? finding_of(*parsed) : reported_finding{};
}

std::vector<reported_finding> parse_findings(std::string_view json) {
  std::vector<reported_finding> out;
  if (const auto parsed = json::parse(json)) {
    for (const auto& row : json::array_at(*parsed, "Findings"))
      out.push_back(finding_of(row));
  }
  return out;
}

std::vector<reported_finding> parse_finding_metrics(const std::string& text) {
  std::vector<reported_finding> out;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("holdfast_finding{"))
      out.push_back({label_of(line, "rule"), label_of(line, "severity")});
  }
  return out;
}

} // namespace holdfast::chaos
