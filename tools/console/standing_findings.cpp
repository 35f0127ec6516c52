#include "tools/console/standing_findings.hpp"

#include "findings/findings.hpp"
#include "findings/findings_clock.hpp"
#include "tools/console/reach.hpp"
#include "tools/console/verdict.hpp"
#include "util/json_text.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace holdfast::cli::console {

namespace {

using finding_map = std::map<std::string, line_ptr>; ///< by rule and member

/// A member that is cut off from a working cluster reports that there is no quorum and that the others are unreachable.
bool is_isolated_view(const member& reporter, const line& finding, const member* active) {
  if (active == nullptr || &reporter == active)
    return false;
  const auto& rule = finding.text("Rule");
  const bool isolated = or_empty(reporter.node).text("ActiveID") != active->id ||
                        std::ranges::any_of(reporter.findings, [](const auto& one) {
                          return one.second->text("Rule") == "no-quorum";
                        });
  return rule == "no-quorum" || rule == "no-active" || (rule == "member-away" && isolated);
}

/// A member that answers knows its faults better than the others, who may only notice that its digests have stopped.
bool is_superseded(const model& seen, const member& reporter, const line& finding) {
  const auto* subject = seen.find(finding.text("Member"));
  if (subject == nullptr || subject == &reporter || !seen.answers(*subject))
    return false;
  const auto sends_digests = [](const line& actor) {
    return actor.text("") == "links" || actor.text("") == "consensus";
  };
  const auto& rule = finding.text("Rule");
  return rule == "duties-lost" || rule == "service-down" ||
         (rule == "member-away" &&
          std::ranges::any_of(or_empty(subject->node).list("Unresponsive"), sends_digests));
}

/// Members know only the number of each other's services, and the nodes of a pair not even that. Null: no finding.
line_ptr lacking_services(const model& seen, const member& active, const line& reported) {
  const auto& own = or_empty(active.node).list("Services");
  std::set<std::string> lacking;
  for (const auto& other : seen.members()) {
    if (!seen.answers(other))
      continue;
    for (const auto& service : or_empty(other.node).list("Services")) {
      const auto same = [&service](const line& one) { return one.text("Name") == service.text("Name"); };
      if (service.text("Where") == "active" && std::ranges::none_of(own, same))
        lacking.insert(service.text("Name"));
    }
  }
  if (lacking.empty() || !seen.answers(active))
    return nullptr;
  const auto since = reported.whole("Since") != 0 ? reported.whole("Since") : seen.now_ms();
  return line::parse(
      msg::json_object()
          .text("Rule", "service-nowhere")
          .text("Severity", "error")
          .text("Node", active.id)
          .text("Member", active.id)
          .text("MemberName", active.name)
          .number("Since", static_cast<std::uint64_t>(since))
          .text("What", fmt::format("is active, but lacks services, which therefore run nowhere: {}",
                                    fmt::join(lacking, ", ")))
          .text("Remedy", "copy the service files to its host and enable them, or move the active role")
          .take());
}

line_ptr refused_token_finding(const model& seen, const member& one) {
  return line::parse(msg::json_object()
                         .text("Rule", "clock-skew")
                         .text("Severity", "error")
                         .text("Node", one.id)
                         .text("Member", one.id)
                         .text("MemberName", one.name)
                         .number("Since", static_cast<std::uint64_t>(seen.now_ms()))
                         .text("What", findings::refuses_valid_token)
                         .text("Remedy", findings::clock_remedy)
                         .take());
}

bool has_rule(const finding_map& all, std::string_view rule) {
  return std::ranges::any_of(all, [rule](const auto& row) { return row.second->text("Rule") == rule; });
}

/// The client may reach a member that the reporter does not, and releases before 0.6.0 judge by their own links alone.
/// Null: a finding on the link says it better.
line_ptr checked_absence(const model& seen, const finding_map& all, line_ptr finding) {
  const auto* subject = seen.find(finding->text("Member"));
  const bool heard = subject != nullptr && heard_by(seen, *subject) != nullptr;
  if (subject == nullptr || (!heard && !seen.answers(*subject)))
    return finding;
  const auto is_link_down = [](const auto& one) { return one.second->text("Rule") == "link-down"; };
  if (heard ? has_rule(all, "link-down") : std::ranges::any_of(subject->findings, is_link_down))
    return nullptr;
  const auto* reporter = seen.find(finding->text("Node"));
  // Members on the other side of a partition do not count.
  const auto is_linked = [&](const member& other) {
    const auto* link = link_between(seen, other, *subject);
    return link != nullptr && link->flag("Up") && reporter != nullptr && &other != reporter &&
           !is_broken(condition_of(link_between(seen, *reporter, other)));
  };
  if (finding->text("Cause").empty() && std::ranges::none_of(seen.members(), is_linked) &&
      reporter != nullptr && is_broken(condition_of(link_between(seen, *reporter, *subject)))) {
    const std::string margin(finding->text("What").ends_with(findings::no_margin) ? findings::no_margin : "");
    return finding->with("What", std::string(findings::cut_off_text) + margin)
        ->with("Remedy", std::string(findings::cut_off_remedy));
  }
  const auto& remedy = finding->text("Remedy");
  return finding->with("Remedy", remedy.substr(0, remedy.find(findings::removal_advice)));
}

finding_map gathered(const model& seen, const member* active) {
  const auto rank = [](const line& one) {
    return std::tuple(one.text("Cause").empty(), -gravity(one), one.whole("Since"));
  };
  finding_map out;
  for (const auto& one : seen.members()) {
    if (!seen.answers(one))
      continue;
    for (const auto& [key, told] : one.findings) {
      if (is_isolated_view(one, *told, active) || is_superseded(seen, one, *told))
        continue;
      if (auto& known = out[key]; !known || rank(*told) < rank(*known))
        known = told;
    }
  }
  for (const auto& [key, told] : finding_map(out)) {
    if (told->text("Rule") != "member-away")
      continue;
    if (auto checked = checked_absence(seen, out, told))
      out[key] = std::move(checked);
    else
      out.erase(key);
  }
  return out;
}

std::vector<line_ptr> causes_first(const finding_map& all) {
  const auto cause_of = [&all](const line& one) {
    const auto found = all.find(one.text("Cause") + " " + one.text("CauseMember"));
    return found != all.end() && found->second->text("Cause").empty() ? found->second : nullptr;
  };
  std::vector<line_ptr> causes;
  for (const auto& [key, one] : all) {
    if (!cause_of(*one))
      causes.push_back(one);
  }
  std::ranges::stable_sort(causes, {}, [](const line_ptr& one) {
    return std::tuple(-gravity(*one), !findings::can_be_cause(one->text("Rule")), one->text("MemberName"));
  });
  std::vector<line_ptr> out;
  for (const auto& cause : causes) {
    out.push_back(cause->text("Cause").empty() ? cause : cause->with("Cause", "")->with("CauseMember", ""));
    for (const auto& [key, one] : all) {
      if (cause_of(*one) == cause)
        out.push_back(one);
    }
  }
  return out;
}

} // namespace

std::vector<line_ptr> standing_findings(const model& seen, const member* active) {
  auto once = gathered(seen, active);
  if (active != nullptr) {
    const auto key = "service-nowhere " + active->id;
    const line_ptr reported = once.contains(key) ? once[key] : nullptr;
    if (auto named = lacking_services(seen, *active, or_empty(reported)))
      once[key] = std::move(named);
  }
  // The active node of a pair and releases before 0.5.0 do not report another member's clock.
  const bool explained = has_rule(once, "clock-skew");
  for (const auto& one : seen.members()) {
    if (!explained && refuses_token(seen, one))
      once["clock-skew " + one.id] = refused_token_finding(seen, one);
  }
  return causes_first(once);
}

} // namespace holdfast::cli::console
