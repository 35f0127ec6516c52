#include "tools/console/verdict.hpp"

#include "findings/findings_clock.hpp"
#include "util/json_text.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace holdfast::cli::console {

namespace {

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

/// `active`: null unless the cluster takes writes.
std::vector<line_ptr> standing_findings(const model& seen, const member* active) {
  std::map<std::string, line_ptr> once;
  for (const auto& one : seen.members()) {
    if (!seen.answers(one))
      continue;
    for (const auto& [key, told] : one.findings) {
      if (is_isolated_view(one, *told, active) || is_superseded(seen, one, *told))
        continue;
      auto& known = once[key];
      if (!known || std::pair{-gravity(*told), told->whole("Since")} <
                        std::pair{-gravity(*known), known->whole("Since")})
        known = told;
    }
  }
  if (active != nullptr) {
    const auto key = "service-nowhere " + active->id;
    const line_ptr reported = once.contains(key) ? once[key] : nullptr;
    if (auto named = lacking_services(seen, *active, or_empty(reported)))
      once[key] = std::move(named);
  }
  // The active node of a pair and releases before 0.5.0 do not report another member's clock.
  const bool explained = std::ranges::any_of(once, [](const auto& row) { return row.second->text("Rule") == "clock-skew"; });
  for (const auto& one : seen.members()) {
    if (!explained && refuses_token(seen, one))
      once["clock-skew " + one.id] = refused_token_finding(seen, one);
  }
  std::vector<line_ptr> out;
  for (const auto& [key, told] : once)
    out.push_back(told);
  std::stable_sort(out.begin(), out.end(), [](const line_ptr& a, const line_ptr& b) {
    return gravity(*a) != gravity(*b) ? gravity(*a) > gravity(*b)
                                      : a->text("MemberName") < b->text("MemberName");
  });
  return out;
}

/// Release 0.1.0 has no console, and in a pair that of 0.2.0 cannot be relayed, so only the others can report on such a member.
/// The same holds for one that refuses the token. Null if none is in contact with it.
const member* witness_of(const model& seen, const member& one) {
  if (!reported_role(one).empty() || refuses_token(seen, one))
    return seen.find(seen.hello().text("Node"));
  for (const auto& other : seen.members()) {
    for (const auto& link : other.links) {
      if (seen.answers(other) && link->text("Peer") == one.id && link->flag("Up") &&
          link->flag("WithoutConsole"))
        return &other;
    }
  }
  return nullptr;
}

/// The standby of a pair names no active node, but has a finding while it reaches none.
bool follows_in_pair(const member& one) {
  const auto& node = or_empty(one.node);
  return node.text("Role") == "follower" && node.whole("Voters") == 0 &&
         !one.findings.contains("standby-no-active " + one.id);
}

/// The active member's links count, where it tells of them: a member whose API is away may still vote.
bool votes_now(const model& seen, const member& one, const member* active) {
  const auto& role = or_empty(one.node).text("Role");
  if (role == "learner" || role == "removed")
    return false;
  if (active != nullptr) {
    for (const auto& link : active->links) {
      if (link->text("Peer") == one.id)
        return link->flag("Up") && (seen.answers(one) || link->whole("SilentMs") < 1000);
    }
  }
  return seen.answers(one) || witness_of(seen, one) != nullptr || is_up_without_api(seen, one);
}

} // namespace

const std::string& reported_role(const member& one) {
  return or_empty(one.away).text("ReportedRole");
}

bool is_up_without_console(const model& seen, const member& one) {
  return !seen.answers(one) && witness_of(seen, one) != nullptr;
}

bool refuses_token(const model& seen, const member& one) {
  return !seen.answers(one) && (findings::reports_expired_token(one.unreachable) ||
                                findings::reports_expired_token(or_empty(one.away).text("Why")));
}

const line* faults_of(const model& seen, const member& one) {
  if (seen.answers(one))
    return one.node.get();
  for (const auto& other : seen.members()) {
    for (const auto& link : other.links) {
      if (seen.answers(other) && link->text("Peer") == one.id && link->flag("Up") &&
          !link->list("Faults").empty())
        return link.get();
    }
  }
  return nullptr;
}

msg::duty_set lost_duties(const line& faults) {
  msg::duty_set out;
  for (const auto& name : faults.list("LostDuties")) {
    if (const auto* found = std::ranges::find(msg::duty_names, name.text("")); found != msg::duty_names.end())
      out.add(static_cast<msg::duty>(found - msg::duty_names.begin()));
  }
  return out;
}

bool is_up_without_api(const model& seen, const member& one) {
  const auto* faults = seen.answers(one) || refuses_token(seen, one) ? nullptr : faults_of(seen, one);
  return faults != nullptr && lost_duties(*faults).has(msg::duty::serve_requests);
}

int gravity(const line& finding) {
  const auto& severity = finding.text("Severity");
  return severity == "note" ? 0 : severity == "error" ? 2 : 1;
}

verdict judge(const model& seen) {
  verdict out;
  out.members = std::ssize(seen.members());
  std::int64_t voters = 1;
  std::int64_t term = 0;
  for (const auto& one : seen.members()) {
    out.answering += is_up_without_console(seen, one) ? 1 : 0;
    out.without_api += is_up_without_api(seen, one) ? 1 : 0;
    const auto* faults = faults_of(seen, one);
    out.faulty += faults != nullptr && !faults->list("LostDuties").empty() ? 1 : 0;
    if (!seen.answers(one) || !one.node)
      continue;
    ++out.answering;
    if (one.node->whole("Term") >= std::exchange(term, std::max(term, one.node->whole("Term"))))
      voters = std::max<std::int64_t>(1, one.node->whole("Voters"));
    if (one.node->flag("Active") &&
        (out.active == nullptr || one.node->whole("Term") > out.active->node->whole("Term")))
      out.active = &one;
  }
  for (const auto& one : seen.members()) {
    const auto* witness = out.active == nullptr ? witness_of(seen, one) : nullptr;
    if (witness != nullptr && 
        (or_empty(witness->node).text("ActiveID") == one.id || reported_role(one) == "active" ||
         (refuses_token(seen, one) && follows_in_pair(*witness))))
      out.active = &one;
  }
  const auto voting = std::count_if(seen.members().begin(), seen.members().end(),
                                    [&](const member& one) { return votes_now(seen, one, out.active); });
  const auto spare = std::min<std::int64_t>(voting, voters) - (voters / 2 + 1);
  out.may_fail = std::max<std::int64_t>(0, spare);
  // The standby of a pair tells of itself alone and knows no voters. Its findings say whether it reaches the active node.
  const line* only = out.members == 1 ? seen.members().front().node.get() : nullptr;
  const bool standby = only != nullptr && only->text("Role") == "follower" && only->whole("Voters") == 0;
  if (out.answering == 0)
    out.stands = "no member responds";
  else if (only != nullptr && only->text("Role") == "removed")
    out.stands = "this node was removed from its cluster";
  else if (spare < 0)
    out.stands = "no quorum";
  else if (only != nullptr && !only->text("WriteRefusal").empty() && !standby)
    out.stands = only->text("WriteRefusal");
  else if (out.active == nullptr && !standby)
    out.stands = "no member is active";
  else if (out.active != nullptr)
    out.stands = or_empty(out.active->node).text("WriteRefusal");
  // Only the active member knows who makes progress. Earlier releases do not report it.
  if (out.active == nullptr)
    out.may_fail = 0;
  else if (const auto& node = or_empty(out.active->node); node.find("FailureTolerance") != nullptr)
    out.may_fail = std::clamp<std::int64_t>(node.whole("FailureTolerance"), 0, out.may_fail);
  out.findings = standing_findings(seen, out.stands.empty() ? out.active : nullptr);
  out.needing_attention = std::count_if(out.findings.begin(), out.findings.end(),
                                        [](const line_ptr& one) { return gravity(*one) > 0; });
  return out;
}

std::vector<const member*> successors(const model& seen) {
  std::vector<const member*> out;
  for (const auto& one : seen.members()) {
    const auto& node = or_empty(one.node);
    if (seen.answers(one) && !one.observer && node.text("Role") == "follower" && !node.flag("Active") &&
        !node.flag("Draining") && node.text("Illness").empty())
      out.push_back(&one);
  }
  return out;
}

} // namespace holdfast::cli::console
