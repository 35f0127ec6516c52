// What is wrong and what to do about it, then what has ended while the console was open.
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

std::string subject_of(const scene& now, const line& finding) {
  const auto& id = finding.text("Member");
  if (id.empty())
    return "cluster";
  return now.seen.find(id) == nullptr && !finding.text("MemberName").empty() ? finding.text("MemberName")
                                                                             : now.seen.name_of(id);
}

row finding_row(const scene& now, const line_ptr& told) {
  const bool ended = told->whole("Ended") != 0;
  const auto lasted_ms = (ended ? told->whole("Ended") : now.seen.now_ms()) - told->whole("Since");
  const tone look = ended ? tone::faint : tone::plain;
  return {
      told->text("Rule") + " " + told->text("Member"),
      told->text("Member"),
      told,
      {ended ? cell{"ended", 0, look} : cell{told->text("Severity"), 0, severity_sign(gravity(*told)).look},
       {subject_of(now, *told), 0, look},
       {told->text("Rule"), 0, look},
       {as_span(lasted_ms), static_cast<double>(lasted_ms), look},
       {(told->text("Cause").empty() || ended ? "" : "as a result: ") + told->text("What"), 0, look}}};
}

table finding_list(const scene& now) {
  table out{{{"SEVERITY", holds::word},
             {"MEMBER", holds::word},
             {"RULE", holds::word},
             {"FOR", holds::number, 1},
             {"WHAT", holds::sentence, 2}},
            {},
            now.judged.answering == 0 ? "no member responds" : "no findings"};
  for (const auto& told : now.judged.findings)
    out.rows.push_back(finding_row(now, told));
  const auto& ended = now.seen.ended_findings();
  for (auto at = ended.rbegin(); at != ended.rend(); ++at) {
    auto one = finding_row(now, *at);
    if (std::none_of(out.rows.begin(), out.rows.end(),
                     [&one](const row& stands) { return stands.key == one.key; }))
      out.rows.push_back(std::move(one));
  }
  return out;
}

screen inside_finding(const scene& now, const row& chosen) {
  const line& told = *chosen.facts;
  screen out{rule(told.text("Rule") + " of " + subject_of(now, told), now.width)};
  append(out, labelled(now, "what", told.text("What")));
  if (!told.text("Cause").empty())
    append(out, labelled(now, "cause", told.text("Cause") + " of " + now.seen.name_of(told.text("CauseMember"))));
  append(out, labelled(now, "remedy", told.text("Remedy"), tone::strong));
  const auto ended =
      told.whole("Ended") == 0 ? "" : ", ended " + as_moment(told.whole("Ended"), now.seen.now_ms());
  append(out, labelled(now, "since",
                       fmt::format("{}{}; reported by {}", as_moment(told.whole("Since"), now.seen.now_ms()),
                                   ended, now.seen.name_of(told.text("Node")))));
  return out;
}

screen below_findings(const scene& now, const row* chosen, int) {
  return chosen != nullptr ? inside_finding(now, *chosen) : screen{};
}

} // namespace

cell severity_sign(int gravity_of_finding) {
  return gravity_of_finding == 0   ? cell{"i", 0, tone::faint}
         : gravity_of_finding == 1 ? cell{"!", 0, tone::warning}
                                   : cell{"!!", 0, tone::bad};
}

screen finding_lines(const scene& now, const line& finding) {
  const auto sign = severity_sign(gravity(finding));
  const auto subject = subject_of(now, finding);
  const auto& what = finding.text("What");
  const auto words =
      fmt::format("{}{} [{}]", what.starts_with(subject + " ") ? "" : subject + ": ", what, finding.text("Rule"));
  if (!finding.text("Cause").empty())
    return wrapped(text_line{"    as a result: ", tone::faint}, words, now.width);
  auto out = wrapped(text_line{" " + padded(sign.text, 3), sign.look}, words, now.width,
                     sign.look == tone::faint ? tone::plain : sign.look);
  if (!finding.text("Remedy").empty())
    append(out, wrapped(text_line{"    -> ", tone::faint}, finding.text("Remedy"), now.width));
  return out;
}

const view findings_view{"findings",   "Findings",     "Enter details", "",
                         finding_list, below_findings, inside_finding,  7};

} // namespace holdfast::cli::console
