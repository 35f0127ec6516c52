#include "tools/console/verdict.hpp"

#include "findings/findings_clock.hpp"
#include "tools/console/reach.hpp"
#include "tools/console/standing_findings.hpp"

#include <algorithm>

namespace holdfast::cli::console {

namespace {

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
  if (const auto* link = active != nullptr ? link_between(seen, *active, one) : nullptr)
    return link->flag("Up") && (seen.answers(one) || link->whole("SilentMs") < 1000);
  return seen.answers(one) || witness_of(seen, one) != nullptr || is_up_without_api(seen, one) ||
         is_up_out_of_reach(seen, one);
}

/// The active member, if only a bad link keeps its own word from the client.
const member* active_out_of_reach(const model& seen) {
  const member* witness = nullptr;
  for (const auto& one : seen.members()) {
    const auto& node = or_empty(one.node);
    if (seen.answers(one) && !node.text("ActiveID").empty() &&
        (witness == nullptr || node.whole("Term") > witness->node->whole("Term")))
      witness = &one;
  }
  const auto* named = witness != nullptr ? seen.find(witness->node->text("ActiveID")) : nullptr;
  return named != nullptr && is_up_out_of_reach(seen, *named) ? named : nullptr;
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

bool is_up_out_of_reach(const model& seen, const member& one) {
  const auto* relay = seen.find(seen.hello().text("Node"));
  return !seen.answers(one) && relay != nullptr &&
         condition_of(link_between(seen, *relay, one)) != msg::link_condition::up && heard_by(seen, one) != nullptr &&
         witness_of(seen, one) == nullptr && !is_up_without_api(seen, one);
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
    out.without_api += is_up_without_api(seen, one) || is_up_out_of_reach(seen, one) ? 1 : 0;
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
  const bool second_hand = out.active == nullptr;
  out.active = second_hand ? active_out_of_reach(seen) : out.active;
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
  else if (!second_hand)
    out.stands = or_empty(out.active->node).text("WriteRefusal");
  // Only the active member knows who makes progress. Earlier releases do not report it.
  if (second_hand)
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
