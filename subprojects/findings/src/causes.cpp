// Which finding follows from which.
#include "findings/findings_parts.hpp"

#include <algorithm>

namespace holdfast::findings {

namespace {

/// Where a consequence must be for the cause to explain it.
enum class extent : std::uint8_t {
  member,      ///< at the same member
  link,        ///< at either end of one of the cause's links
  own_links,   ///< on links of the same member
  leader_link, ///< at the other end of one of the cause's links to the leader
  cluster,
};

struct implication {
  rule_ref cause;
  rule_ref consequence;
  extent where;
};

/// The first row that applies decides. A rule is a cause only in rows below those in which it is a consequence.
constexpr implication implications[] = {
    {"member-too-small", "space-low", extent::member},
    {"member-too-small", "disk-full", extent::member},
    {"member-too-small", "member-stalled", extent::member},
    {"member-too-small", "follower-behind", extent::member},
    {"slow-disk", "member-stalled", extent::member},
    {"slow-disk", "follower-behind", extent::member},
    {"slow-disk", "address-not-held", extent::member},
    {"link-lossy", "link-down", extent::own_links},
    {"link-lossy", "member-away", extent::link},
    {"link-lossy", "member-stalled", extent::leader_link},
    {"link-lossy", "follower-behind", extent::leader_link},
    {"link-lossy", "address-not-held", extent::link},
    {"link-lossy", "address-history", extent::member},
    {"link-lossy", "no-active", extent::cluster},
    {"link-lossy", "role-moves-often", extent::cluster},
    {"link-down", "member-away", extent::link},
    {"link-down", "member-stalled", extent::leader_link},
    {"link-down", "follower-behind", extent::leader_link},
    {"link-down", "file-missing", extent::leader_link},
    {"link-down", "trust-late", extent::leader_link},
    {"link-down", "no-active", extent::cluster},
    {"link-down", "role-moves-often", extent::cluster},
    {"member-stalled", "member-away", extent::member},
    {"member-stalled", "follower-behind", extent::member},
};

bool has_link(const finding& about, const std::string& one, const std::string& other) {
  return (about.member == one && std::ranges::count(about.peers, other) > 0) ||
         (about.member == other && std::ranges::count(about.peers, one) > 0);
}

bool lies_within(extent where, const finding& cause, const finding& consequence, const std::string& leader) {
  switch (where) {
  case extent::member:
    return cause.member == consequence.member;
  case extent::link:
    return cause.member == consequence.member || std::ranges::count(cause.peers, consequence.member) > 0;
  case extent::own_links:
    // A link forgets its loss when it goes down, so it is explained by the loss on the other links of the same member.
    return std::ranges::all_of(consequence.peers, [&](const std::string& peer) {
      return peer == cause.member || consequence.member == cause.member;
    });
  case extent::leader_link:
    return has_link(cause, leader, consequence.member);
  case extent::cluster:
    return true;
  }
  return false;
}

bool is_cause_of(const finding& cause, const finding& other) {
  return other.cause_rule == cause.rule->id && other.cause_member == cause.member;
}

void mark_consequences(std::vector<finding>& found, const std::string& leader) {
  for (const auto& row : implications) {
    for (auto& one : found) {
      if (one.rule->id != row.consequence->id || !one.cause_rule.empty())
        continue;
      const auto cause = std::ranges::find_if(found, [&](const finding& other) {
        return other.rule->id == row.cause->id && lies_within(row.where, other, one, leader);
      });
      if (cause == found.end())
        continue;
      const bool is_root = cause->cause_rule.empty();
      one.cause_rule = is_root ? cause->rule->id : cause->cause_rule;
      one.cause_member = is_root ? cause->member : cause->cause_member;
      one.remedy = cause->remedy;
    }
  }
}

} // namespace

bool can_be_cause(std::string_view rule) {
  return std::ranges::any_of(implications, [rule](const implication& row) { return row.cause->id == rule; });
}

std::vector<finding> with_causes(std::vector<finding> found, const std::string& leader) {
  mark_consequences(found, leader);
  std::vector<finding> causes;
  for (const auto& one : found) {
    if (!one.cause_rule.empty())
      continue;
    auto& cause = causes.emplace_back(one);
    for (const auto& other : found) // alerts follow the cause, so it is as grave as its worst consequence
      cause.how = is_cause_of(cause, other) ? std::max(cause.how, other.how) : cause.how;
  }
  std::ranges::stable_sort(causes, std::greater{},
                           [](const finding& one) { return std::pair(one.how, can_be_cause(one.rule->id)); });
  std::vector<finding> out;
  for (const auto& cause : causes) {
    out.push_back(cause);
    std::ranges::copy_if(found, std::back_inserter(out),
                         [&cause](const finding& one) { return is_cause_of(cause, one); });
  }
  return out;
}

} // namespace holdfast::findings
