// What members cannot do, and faults that they share.
#include "findings/findings_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace holdfast::findings {

namespace {

using msg::part;

/// In the order of msg::duty.
constexpr std::array<std::string_view, msg::duty_names.size()> duty_phrases{
    "administer the cluster", "serve files",    "run services", "hold the virtual IP",
    "store writes",           "serve requests", "vote"};

bool has_slow_disk(const examined_member& member) {
  const auto& health = member.health;
  if (!member.error.empty() || state_of(health, part::log_writer) != "running" ||
      health.able.is_faulty(part::log_writer))
    return false;
  // A log writer that runs but does not respond is in a sync.
  const bool syncing = !member.second_hand && !health.log_responds;
  return syncing || health.consensus.slow_disk || health.consensus.sync_p99_us.value_or(0) > slow_sync_us;
}

bool has_vote(const examined_member& member) {
  return member.health.consensus.role != "learner";
}

void look_at_storage(const std::vector<examined_member>& members, std::vector<finding>& out) {
  std::vector<std::string> names;
  std::uint64_t slowest_us = 0;
  bool writable = false;
  bool refused = false;
  for (const auto& member : members) {
    const auto& consensus = member.health.consensus;
    writable = writable || !consensus.active_id.empty();
    refused = refused || !consensus.write_refusal.empty();
    if (!shares_slow_storage(member, members))
      continue;
    names.push_back(member.id);
    slowest_us = std::max(slowest_us, consensus.sync_p99_us.value_or(0));
  }
  if (names.empty())
    return;
  const bool all = names.size() == members.size();
  auto what = fmt::format("the log disks of {} are slow",
                          all ? "all members" : fmt::format("a majority ({})", fmt::join(names, ", ")));
  if (slowest_us > slow_sync_us)
    what += fmt::format(" (syncs take up to {} ms)", slowest_us / 1000);
  what += ", so shared storage is the likely cause";
  if (writable && !refused)
    what += all ? "; the active role stays where it is, and writes are slow"
                : "; writes are slow whichever member is active";
  out.push_back({"slow-disk", severity::warning, "", what,
                 "check the datastore, array or host that these members share; give each log its own disk"});
}

void look_at_shared_faults(const std::vector<examined_member>& members, std::vector<finding>& out) {
  const auto reachable = std::ranges::count_if(members, [](const auto& one) { return one.error.empty(); });
  const bool slow_storage =
      std::ranges::any_of(members, [&](const auto& one) { return shares_slow_storage(one, members); });
  msg::part_set shared;
  for (const auto& row : msg::duty_table::rows()) {
    const auto faulty = [&row](const auto& one) {
      return one.error.empty() && one.health.able.is_faulty(row.id);
    };
    if (std::ranges::count_if(members, faulty) == reachable && (row.id != part::log_disk || !slow_storage))
      shared.add(row.id);
  }
  if (reachable < 2 || shared.empty())
    return;
  const auto lost = msg::all_duties.without(msg::duty_table::remaining(shared));
  out.push_back(
      {"shared-fault", lost.empty() ? severity::warning : severity::error, "",
       fmt::format("all {}members have the same fault ({}), so moving the active role would not help",
                   reachable == std::ssize(members) ? "" : "reachable ", fmt::join(names_of(shared), ", ")),
       "look for a common cause: shared storage, the network, or a setting or version on all hosts"});
}

/// A member that serves requests reports its faults itself, with their reasons.
void look_at_digest(const examined_member& member, std::vector<finding>& out) {
  const auto& able = member.health.able;
  const auto lost = able.lost_duties();
  if (!member.second_hand || !member.error.empty() || !lost.has(msg::duty::serve_requests))
    return;
  if (able.faults.size() == 1 && able.is_faulty(part::clock))
    return; // see examine_clocks()
  std::vector<std::string> causes;
  causes.reserve(able.faults.size());
  for (const auto& fault : able.faults)
    causes.push_back(describe(fault));
  const bool votes = !lost.has(msg::duty::vote) && has_vote(member);
  out.push_back(
      {"duties-lost", severity::error, member.id,
       fmt::format("{}, but cannot {}: {}", votes ? "votes" : "is running", describe(lost),
                   fmt::join(causes, "; ")),
       able.is_faulty(part::listener)
           ? "allow its API port in the firewall of its host, and stop any other program that uses the port"
           : "its log shows the cause; if this persists, fix the cause and restart its daemon"});
}

} // namespace

std::string describe(msg::duty_set duties) {
  std::vector<std::string_view> phrases;
  for (auto at = duty_phrases.size(); at-- > 0;) {
    if (duties.has(static_cast<msg::duty>(at)))
      phrases.push_back(duty_phrases.at(at));
  }
  if (phrases.size() < 2)
    return phrases.empty() ? "" : std::string(phrases.front());
  return fmt::format("{} or {}", fmt::join(phrases.begin(), phrases.end() - 1, ", "), phrases.back());
}

std::string describe(const msg::fault_report& fault) {
  if (!fault.reason.empty())
    return fault.reason;
  const auto known = msg::duty_table::find(fault.part);
  if (known == part::capacity)
    return "it cannot hold the stored data";
  if (!known || !msg::duty_table::row(*known).is_actor)
    return fault.part + " is faulty" + (fault.rule.empty() ? "" : " (rule " + fault.rule + ")");
  return "actor " + fault.part + (fault.rule == "R1" ? " has failed" : " does not respond");
}

std::string state_of(const msg::member_health& health, part actor) {
  const auto row =
      std::ranges::find(health.actors, msg::duty_table::row(actor).name, &msg::troubled_actor::name);
  return row == health.actors.end() ? "running" : row->state;
}

bool has_actor_finding(const msg::member_health& health, part actor) {
  const auto state = state_of(health, actor);
  const auto stuck = [actor](const msg::actor_trend& row) {
    return row.name == msg::duty_table::row(actor).name && row.stuck_s > 0;
  };
  const auto reported = [actor](const msg::fault_report& fault) {
    return fault.part == msg::duty_table::row(actor).name && fault.rule == "R2";
  };
  return state == "failed" || state == "suspended" || std::ranges::any_of(health.able.faults, reported) ||
         (health.trends && std::ranges::any_of(health.trends->actors, stuck));
}

bool has_stalled_disk(const msg::member_health& health) {
  const auto is_stall = [](const msg::fault_report& fault) {
    return fault.part == msg::duty_table::row(part::log_disk).name && fault.rule == "R4";
  };
  // A log writer that is suspended or has failed stalls the log too.
  return std::ranges::any_of(health.able.faults, is_stall) &&
         state_of(health, part::log_writer) == "running" && !health.able.is_faulty(part::log_writer);
}

bool shares_slow_storage(const examined_member& member, const std::vector<examined_member>& members) {
  const auto slow =
      std::ranges::count_if(members, [](const auto& one) { return has_vote(one) && has_slow_disk(one); });
  return slow >= 2 && slow * 2 > std::ranges::count_if(members, has_vote) && has_slow_disk(member);
}

void examine_duties(const std::vector<examined_member>& members, std::vector<finding>& out) {
  look_at_storage(members, out);
  look_at_shared_faults(members, out);
  for (const auto& member : members) {
    look_at_digest(member, out);
    if (is_in_reach(member) && has_stalled_disk(member.health) && !shares_slow_storage(member, members))
      out.push_back({"slow-disk", severity::error, member.id,
                     "its log writer does not respond: the disk is hung or very slow",
                     "check the disk and the kernel log"});
  }
}

} // namespace holdfast::findings
