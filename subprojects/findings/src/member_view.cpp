// The view that findings are derived from: what is known of each member, and which members reach each other.
#include "findings/findings_clock.hpp"
#include "findings/findings_parts.hpp"

#include <algorithm>

namespace holdfast::findings {

namespace {

using msg::link_condition;

constexpr std::uint64_t silent_for_too_long_ms = 2000;

bool has_responded(const examined_member& member) {
  return member.error.empty() && !member.second_hand;
}

/// Where no link is known to be broken, a member is given the benefit of the doubt if it responded itself, or if the one
/// that examines cannot hear anybody because its actor `links` is down.
bool hears(const examined_member& from, const examined_member& to) {
  const auto there = link_of(from, to.id).quality.condition;
  if (works(there))
    return true;
  if (is_broken(there) || is_broken(link_of(to, from.id).quality.condition))
    return false;
  return (has_responded(from) && has_responded(to)) || (from.own_view && there == link_condition::unknown);
}

/// For each member, whether the one at `start` hears it, directly or through others.
std::vector<bool> reach_of(const std::vector<examined_member>& members, std::size_t start) {
  std::vector<bool> reached(members.size());
  reached[start] = true;
  for (std::vector<std::size_t> open{start}; !open.empty();) {
    const auto& from = members[open.back()];
    open.pop_back();
    for (std::size_t at = 0; at < members.size(); ++at) {
      if (!reached[at] && hears(from, members[at])) {
        reached[at] = true;
        open.push_back(at);
      }
    }
  }
  return reached;
}

std::string why_unheard(const examined_member& self, const std::string& id) {
  const auto link = link_of(self, id);
  if (link.quality.condition == link_condition::silent)
    return self.name + " receives no messages from it";
  return self.name + " has no link to it" + (link.trouble.empty() ? "" : " (" + link.trouble + ")");
}

msg::member_health summary_of(const msg::peer_health& row) {
  msg::member_health out;
  out.consensus.role = row.votes ? "follower" : "learner";
  out.consensus.active_id = row.active_id.value_or("");
  out.consensus.sync_p99_us = row.sync_p99_us;
  out.consensus.slow_disk = row.slow_disk.value_or(false);
  out.program.version = row.version.value_or("");
  out.able = row.able;
  out.links = row.links.value_or(std::vector<msg::link_health>());
  return out;
}

/// What the members that responded know of that one. Null: nothing current.
const msg::peer_health* row_about(const std::string& id, const std::vector<examined_member>& members) {
  for (const auto& witness : members) {
    const auto& rows = witness.health.members;
    const auto row = std::ranges::find(rows, id, &msg::peer_health::consensus_id);
    if (witness.error.empty() && row != rows.end() && row->able.duties)
      return &*row;
  }
  return nullptr;
}

/// The members that any other hears, and those on the side with the most votes.
std::pair<std::vector<bool>, std::vector<bool>> find_sides(const std::vector<examined_member>& members) {
  std::vector<bool> heard(members.size());
  std::vector<bool> largest(members.size());
  std::pair<std::size_t, bool> most{0, false};
  for (std::size_t start = 0; start < members.size(); ++start) {
    if (!has_responded(members[start]))
      continue;
    const auto side = reach_of(members, start);
    std::pair<std::size_t, bool> weight{1, !members[start].health.consensus.active_id.empty()};
    for (std::size_t at = 0; at < members.size(); ++at) {
      heard[at] = heard[at] || side[at];
      weight.first += side[at] && members[at].health.consensus.role != "learner" ? 1 : 0;
    }
    if (weight > most) {
      most = weight;
      largest = side;
    }
  }
  return {heard, largest};
}

/// Whether that member is known to send messages, because it says so itself or another member hears them.
bool is_sending(const examined_member& member, const std::vector<examined_member>& members) {
  const auto& health = member.health;
  const auto runs = [&health](msg::part actor) {
    return !health.is_unresponsive(actor) && !has_actor_finding(health, actor);
  };
  const auto hears_it = [&member](const examined_member& one) {
    return one.error.empty() && works(link_of(one, member.id).quality.condition);
  };
  return (has_responded(member) && runs(msg::part::consensus) && runs(msg::part::links)) ||
         std::ranges::any_of(members, hears_it);
}

/// A silent link is broken unless the member at its other end may hang. Behind a TCP proxy, it stays open for as long as it is cut.
void break_silent_links(std::vector<examined_member>& members) {
  for (const auto& to : members) {
    if (!is_sending(to, members))
      continue;
    for (auto& from : members) {
      const auto row = std::ranges::find(from.health.links, to.id, &msg::link_health::consensus_id);
      if (row != from.health.links.end() && link_of(from, to.id).quality.condition == link_condition::silent)
        row->quality.condition = link_condition::down;
    }
  }
}

} // namespace

msg::link_health link_of(const examined_member& from, const std::string& to) {
  const auto& health = from.health;
  const auto peer = std::ranges::find(health.members, to, &msg::peer_health::consensus_id);
  const auto row = std::ranges::find(health.links, to, &msg::link_health::consensus_id);
  // Without the actor `links`, neither a missing link nor the absence of digests is evidence.
  const bool has_evidence = peer != health.members.end() && !health.is_unresponsive(msg::part::links);
  if (row == health.links.end())
    return {.consensus_id = to, .quality = {has_evidence ? link_condition::down : link_condition::unknown}};
  auto out = *row;
  auto& condition = out.quality.condition;
  if (condition == link_condition::unknown) // a release before 0.6.0
    condition = !row->up                                       ? link_condition::down
                : has_evidence && peer->silent.value_or(false) ? link_condition::silent
                                                               : link_condition::up;
  // Release 0.1.0 may send no digests, so that only the leader notices when it hangs.
  const auto is_missed = [&to](const auto& one) {
    return one.consensus_id == to && one.silent_ms > silent_for_too_long_ms;
  };
  if (works(condition) && has_evidence && !peer->able.duties && !peer->links &&
      std::ranges::any_of(health.consensus.progress, is_missed))
    condition = link_condition::silent;
  return out;
}

std::vector<examined_member> with_digests(std::vector<examined_member> members) {
  if (members.empty() || members.front().own_view) {
    break_silent_links(members);
    return members;
  }
  for (auto& member : members) {
    if (const auto* row = member.error.empty() ? nullptr : row_about(member.id, members))
      member.health = summary_of(*row);
  }
  break_silent_links(members);
  const auto [heard, largest] = find_sides(members);
  for (std::size_t at = 0; at < members.size(); ++at) {
    auto& member = members[at];
    member.cut_off = heard[at] && !largest[at];
    if (member.error.empty())
      continue;
    member.heard = heard[at];
    if (!member.heard)
      member.health = {};
    // Otherwise the cause lies between the client and the member.
    const auto& able = member.health.able;
    if (able.lost_duties().has(msg::duty::serve_requests) && !able.is_faulty(msg::part::state)) {
      member.second_hand = true;
      member.error.clear();
    }
  }
  return members;
}

std::vector<examined_member> seen_from(msg::member_health health, msg::pair_report standby) {
  std::vector<examined_member> out(1);
  for (const auto& row : health.members) {
    if (row.consensus_id == health.consensus_id) {
      out.front().address = row.api_url;
      out.front().observer = row.observer;
      continue;
    }
    out.push_back({.id = row.consensus_id,
                   .name = row.name,
                   .address = row.api_url,
                   .health = summary_of(row),
                   .observer = row.observer,
                   .second_hand = true});
  }
  auto& self = out.front();
  self.skew_ms = measured_skew_ms(health, health.consensus_id).value_or(0);
  self.id = health.consensus_id;
  self.name = health.name;
  self.health = std::move(health);
  self.standby = std::move(standby);
  self.own_view = true;
  const auto reached = reach_of(out, 0);
  for (std::size_t at = 1; at < out.size(); ++at) {
    if (!reached[at])
      out[at].error = why_unheard(self, out[at].id);
  }
  return out;
}

} // namespace holdfast::findings
