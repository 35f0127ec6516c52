#include "tools/chaos/diagnosis/diagnosis_verdict.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

namespace {

void judge_findings(const scenario& what, const diagnosis_record& record, judged& out) {
  constexpr std::array compared{"reports", "faults that a member could know of", "pairs of reports"};
  constexpr std::array lacking{"no report was read, because the cluster was never left alone for long enough",
                               "no fault lasted that a member must know of",
                               "no two reports were comparable"};
  for (std::size_t at = 0; at < compared.size(); ++at) {
    auto check =
        finish(report_property_names.at(at), fmt::format("{} {}", record.compared.at(at), compared.at(at)),
               record.violations.at(at));
    check.lacks = record.compared.at(at) == 0 ? lacking.at(at) : "";
    if (const auto open = record.undecided.at(at); open > 0)
      out.skipped.push_back(
          {check.name, fmt::format("{} doubtful reports, because the faults changed too soon", open)});
    if (!check.passed && !enforces_reports(what)) {
      check.passed = true;
      check.summary += "; 'expect true-reports' makes this fail the run";
    }
    out.checks.push_back(std::move(check));
  }
}

} // namespace

void judge_reports(const scenario& what, const diagnosis_record& record, judged& out) {
  const bool lost_data = std::ranges::any_of(out.checks, [](const check_result& one) {
    return !one.passed && (one.name == "no-lost-write" || one.name == "no-lost-file");
  });
  const auto add = [&](report_property property, std::string summary, std::size_t acts,
                       std::size_t destructive, const char* lacking) {
    const auto at = static_cast<std::size_t>(property);
    auto violations = record.violations.at(at);
    if (lost_data && destructive > 0)
      violations.push_back(fmt::format(
          "acknowledged data is lost, after this administrator gave up the data of {} members", destructive));
    out.checks.push_back(finish(report_property_names.at(at), std::move(summary), std::move(violations)));
    out.checks.back().lacks = acts == 0 ? lacking : "";
  };
  if (what.admin.clients == 0)
    judge_findings(what, record, out);
  else
    out.skipped.push_back(
        {"no-false-blame, no-silence, agreement", "'admin clients' change the cluster at random"});
  if (!what.trusting.wipes.empty())
    add(report_property::true_permission,
        fmt::format("{} stops and {} wipes after {} questions", record.stops, record.wipes, record.questions),
        record.stops + record.wipes, record.wipes, "nothing was permitted");
  else
    out.skipped.push_back({"true-permission", "no 'admin permitted' statement"});
  if (what.trusting.remedy_pause)
    add(report_property::safe_advice,
        fmt::format("{} remedies, of which {} changed the membership", record.remedies,
                    record.membership_remedies),
        record.remedies, record.membership_remedies, "no remedy had a command to run");
  else
    out.skipped.push_back({"safe-advice", "no 'admin remedies' statement"});
}

} // namespace holdfast::chaos
