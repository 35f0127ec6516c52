// What one member knows of the others, from its links and their digests.
#include "findings/findings_clock.hpp"
#include "findings/findings_parts.hpp"

#include <algorithm>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t silent_for_too_long_ms = 2000;

/// Empty when it is heard. A member that hangs keeps its link for a while: its digests stop, and the leader misses its answers.
std::string why_unheard(const msg::member_health& health, const msg::peer_health& member) {
  const auto link = std::ranges::find(health.links, member.consensus_id, &msg::link_health::consensus_id);
  // Without the actor `links`, neither the state of a link nor the absence of digests is evidence.
  const bool links_known = !health.is_unresponsive(msg::part::links);
  if (links_known && (link == health.links.end() || !link->up))
    return health.name + " has no link to it" +
           (link == health.links.end() || link->trouble.empty() ? "" : " (" + link->trouble + ")");
  const bool silent =
      (links_known && member.silent.value_or(false)) ||
      std::ranges::any_of(health.consensus.progress, [&](const auto& row) {
        return row.consensus_id == member.consensus_id && row.silent_ms > silent_for_too_long_ms;
      });
  return silent ? health.name + " receives no messages from it" : "";
}

msg::member_health summary_of(const msg::peer_health& row) {
  msg::member_health out;
  out.consensus.role = row.votes ? "follower" : "learner";
  out.consensus.sync_p99_us = row.sync_p99_us;
  out.consensus.slow_disk = row.slow_disk.value_or(false);
  out.program.version = row.version.value_or("");
  out.able = row.able;
  return out;
}

examined_member known_of(const msg::peer_health& row, const msg::member_health& health) {
  return {.id = row.consensus_id,
          .name = row.name,
          .address = row.api_url,
          .error = why_unheard(health, row),
          .health = summary_of(row),
          .observer = row.observer,
          .second_hand = true};
}

/// Null unless a member that responded has a current digest of that one.
const msg::peer_health* digest_of(const std::string& id, const std::vector<examined_member>& members) {
  for (const auto& witness : members) {
    const auto& rows = witness.health.members;
    const auto row = std::ranges::find(rows, id, &msg::peer_health::consensus_id);
    if (witness.error.empty() && row != rows.end() && row->able.duties &&
        why_unheard(witness.health, *row).empty())
      return &*row;
  }
  return nullptr;
}

} // namespace

std::vector<examined_member> with_digests(std::vector<examined_member> members) {
  for (auto& member : members) {
    const auto* row = member.error.empty() || member.second_hand ? nullptr : digest_of(member.id, members);
    if (row == nullptr)
      continue;
    member.health = summary_of(*row);
    member.heard = true;
    // Otherwise the cause lies between the client and the member.
    if (row->able.lost_duties().has(msg::duty::serve_requests) && !row->able.is_faulty(msg::part::state)) {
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
    out.push_back(known_of(row, health));
  }
  auto& self = out.front();
  self.skew_ms = measured_skew_ms(health, health.consensus_id).value_or(0);
  self.id = health.consensus_id;
  self.name = health.name;
  self.health = std::move(health);
  self.standby = std::move(standby);
  self.own_view = true;
  return out;
}

} // namespace holdfast::findings
