#include "actors/health/health_report.hpp"

#include "net/peer/peer_hello.hpp"

#include <algorithm>

namespace holdfast::node {

namespace {

using msg::part;

constexpr std::int64_t replicates_within_ms = 1000;

std::string consensus_id_of(const health_inputs& from, const std::string& raft_id) {
  if (raft_id.empty())
    return {};
  if (from.consensus && raft_id == from.consensus->node_id)
    return from.state->consensus_id;
  const auto found = from.cluster->consensus_ids.find(raft_id);
  return found == from.cluster->consensus_ids.end() ? raft_id : found->second;
}

std::string state_of(const health_inputs& from, part actor) {
  const auto row = std::ranges::find(from.actors, msg::duty_table::row(actor).name, &msg::actor_row::name);
  return row == from.actors.end() ? "running" : row->state;
}

/// Known at once, whereas the supervisor needs seconds to call an actor stuck.
bool is_halted(const health_inputs& from, part actor) {
  const auto state = state_of(from, actor);
  return state == "suspended" || state == "failed";
}

bool cluster_is_down(const health_inputs& from) {
  return is_halted(from, part::cluster) || (from.consensus && from.consensus->own.faults.has(part::cluster));
}

bool has_slow_disk(const msg::member_digest& digest) {
  return digest.shows(4) || digest.shows(5);
}

msg::capability own_capability(const health_inputs& from) {
  std::vector<msg::part_fault> faults;
  if (from.consensus)
    faults = from.consensus->faults;
  else if (const auto state = state_of(from, part::consensus); state == "failed")
    faults = {{part::consensus, 1, "consensus has failed"}};
  else if (state == "suspended")
    faults = {{part::consensus, 2, "consensus is suspended"}};
  else
    return {};
  msg::capability out{{}, names_of(msg::duty_table::remaining(msg::parts_of(faults), from.paired))};
  for (const auto& fault : faults)
    out.faults.push_back({std::string(msg::duty_table::row(fault.where).name),
                          std::string(msg::rule_name(fault.rule)), fault.reason});
  return out;
}

msg::capability capability_in(const msg::member_digest& digest) {
  msg::capability out{{}, names_of(digest.duties())};
  const auto parts = names_of(digest.faulty_parts());
  // A digest names one rule. Before 0.4.0 it names no parts, so that they are inferred.
  const auto rule = parts.size() == 1 && digest.duties() != msg::all_duties ? digest.illness : std::string();
  const auto reason = digest.faults.empty() ? "it reports health rule " + digest.illness : std::string();
  for (const auto& name : parts)
    out.faults.push_back({name, rule, reason});
  return out;
}

/// Whether Raft messages of that member arrive. Only leader and follower exchange them.
bool exchanges_entries(const msg::consensus_status& status, const std::string& raft_id) {
  const auto row = std::ranges::find(status.progress, raft_id, &msg::member_progress::id);
  return row != status.progress.end() && row->match > 0 && row->silent_ms < replicates_within_ms;
}

/// Consensus knows the members also while `cluster` is down.
void update_members(const health_inputs& from, const msg::consensus_status& status,
                    std::vector<msg::peer_health>& members) {
  std::erase_if(members,
                [&](const auto& one) { return std::ranges::count(status.members, one.raft_id) == 0; });
  for (const auto& raft_id : status.members) {
    if (std::ranges::count(members, raft_id, &msg::peer_health::raft_id) == 0)
      members.push_back({.consensus_id = consensus_id_of(from, raft_id), .votes = true, .raft_id = raft_id});
  }
}

void add_summary(const health_inputs& from, const msg::member_summary& summary, msg::peer_health& member) {
  member.active_id = consensus_id_of(from, summary.active_id);
  auto& links = member.links.emplace();
  for (const auto& link : summary.links)
    links.push_back({consensus_id_of(from, link.peer), !is_broken(link.quality.condition), false,
                     link.trouble, link.quality});
}

void add_view(const health_inputs& from, const msg::consensus_status& status, msg::member_health& out) {
  for (auto& member : out.members) {
    const bool own = member.raft_id == status.node_id;
    const auto heard = std::ranges::find(status.digests, member.raft_id, &msg::heard_digest::id);
    const auto summary = std::ranges::find(status.view, member.raft_id, &msg::member_summary::id);
    const msg::member_digest* digest = nullptr;
    if (summary != status.view.end()) {
      digest = &summary->digest;
      if (!own)
        add_summary(from, *summary, member);
    }
    if (heard != status.digests.end()) {
      digest = &heard->digest;
      member.clock_offset_us = heard->clock_offset_us;
      member.clock_error_us = heard->clock_error_us;
    }
    if (member.silent)
      member.silent = member.sends_digests && !own && heard == status.digests.end() &&
                      !exchanges_entries(status, member.raft_id);
    if (digest == nullptr || digest->fit_alone)
      continue;
    member.able = own ? out.able : capability_in(*digest);
    member.holding = digest->holding;
    member.sync_p99_us = digest->sync_p99_us;
    member.slow_disk = has_slow_disk(*digest);
    member.services = digest->services;
    if (digest->capacity != space::capacity{}) {
      member.memory_budget = digest->capacity.memory;
      member.log_disk = digest->capacity.disk;
    }
  }
}

/// Consensus derives its refusal from the duties, which lag behind a suspension. It also does not know whether
/// `cluster` told the API about the role before it went down.
std::string write_refusal_of(const health_inputs& from, const msg::consensus_status& status) {
  if (from.node.role == msg::node_role::forming)
    return "this node has not joined its cluster yet, or that cluster may not serve";
  if (!status.leads())
    return status.write_refusal;
  for (const auto actor : {part::api, part::replay}) {
    if (is_halted(from, actor))
      return "the actor " + std::string(msg::duty_table::row(actor).name) + " of the active member is " +
             state_of(from, actor);
  }
  if (cluster_is_down(from) && from.node.role == msg::node_role::passive)
    return "the actor cluster of the active member is down, so its API does not accept writes";
  // Followers count as replicating until a write has waited for them.
  const auto without_log = std::ranges::count_if(from.cluster->health.members, [&status](const auto& member) {
    const auto heard = std::ranges::find(status.digests, member.raft_id, &msg::heard_digest::id);
    return member.votes && heard != status.digests.end() && heard->digest.faults.has(part::log_writer);
  });
  if (status.write_refusal.empty() && without_log > 0 &&
      static_cast<std::size_t>(without_log) * 2 >= status.voters)
    return "the actor log_writer is down on too many members for a majority";
  return status.write_refusal;
}

msg::consensus_health consensus_report(const health_inputs& from, const msg::consensus_status& status) {
  const auto& own = status.own;
  msg::consensus_health out{.role = status.role,
                            .term = status.term,
                            .leader_id = consensus_id_of(from, status.leader_id),
                            .active_id = consensus_id_of(from, from.node.active_id),
                            .voters = status.voters,
                            .failure_tolerance = status.failure_tolerance,
                            .commit_index = status.commit_index,
                            .applied_index = status.applied_index,
                            .last_index = status.last_index,
                            .sync_p99_us = own.sync_p99_us,
                            .slow_disk = has_slow_disk(own),
                            .loop_late_us = own.loop_late_us,
                            .disk_full = status.disk_full,
                            .disk_free = own.disk_free,
                            .disk_size = own.disk_size,
                            .crashes = own.crashes,
                            .draining = own.draining,
                            .illness = own.illness,
                            .illness_reason = status.own_figures,
                            .write_refusal = write_refusal_of(from, status),
                            .role_moves_often = status.role_moves_often,
                            .services = status.services};
  const auto span = [](std::int64_t ms) { return static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 0)); };
  for (const auto& row : status.progress)
    out.progress.push_back({consensus_id_of(from, row.id), row.match, row.behind, span(row.silent_ms),
                            row.snapshot, span(row.stalled_ms), row.reconnects});
  return out;
}

/// While `links` does not respond, only the links that evidently carry entries are listed.
std::vector<msg::link_health> links_report(const health_inputs& from) {
  std::vector<msg::link_health> out;
  if (from.links) {
    const auto* own =
        from.consensus && !from.consensus->view.empty() ? &from.consensus->view.front() : nullptr;
    for (const auto& row : *from.links) {
      out.push_back({consensus_id_of(from, row.peer), row.up, row.bulk_up, row.trouble, row.quality});
      if (row.up && own != nullptr && own->link_to(row.peer).condition == msg::link_condition::silent)
        out.back().quality.condition = msg::link_condition::silent;
    }
  } else if (from.consensus) {
    for (const auto& row : from.consensus->progress) {
      if (exchanges_entries(*from.consensus, row.id))
        out.push_back({consensus_id_of(from, row.id), true, false, {}, {msg::link_condition::up}});
    }
  }
  return out;
}

msg::files_health files_report(const msg::files_status& files) {
  return {.missing = files.own.missing,
          .missing_bytes = files.own.missing_bytes,
          .free_bytes = files.own.free_bytes,
          .full = files.own.full,
          .bad = files.bad,
          .repaired = files.repaired,
          .strangers = files.strangers,
          .aside = files.aside,
          .aside_directory = files.aside_directory,
          .lost = files.lost,
          .shares_tree_with = files.shares_tree_with,
          .names_clash = files.names_clash,
          .trouble = files.trouble,
          .root_trouble = files.root_trouble};
}

msg::program_health program_report(const msg::installed_program& installed) {
  return {.version = HOLDFAST_VERSION,
          .protocol = net::newest_protocol,
          .oldest_protocol = net::oldest_protocol,
          .installed = installed.version,
          .replaced = installed.replaced,
          .installed_trouble = installed.trouble,
          .installed_format = installed.format,
          .installed_oldest_protocol = installed.oldest_protocol,
          .installed_protocol = installed.newest_protocol};
}

/// The facts of `cluster`. While it is down, those that change by themselves are left out.
msg::member_health cluster_report(const health_inputs& from) {
  auto out = from.cluster->health;
  if (!cluster_is_down(from))
    return out;
  out.vote_waits.clear();
  out.refused.clear();
  out.backup_age_s.reset();
  out.joining = false;
  out.upgraded_s = 0;
  if (from.consensus && !from.consensus->members.empty())
    update_members(from, *from.consensus, out.members);
  return out;
}

std::vector<std::string> unresponsive_actors(const health_inputs& from) {
  msg::part_set out;
  for (const auto& [actor, responded] : {std::pair{part::consensus, from.consensus.has_value()},
                                         {part::log_writer, from.log.has_value()},
                                         {part::links, from.links.has_value()},
                                         {part::vip, from.vip.has_value()},
                                         {part::transfer, from.files != nullptr},
                                         {part::cluster, !cluster_is_down(from)}}) {
    if (!responded)
      out.add(actor);
  }
  return names_of(out);
}

} // namespace

msg::vip_report vip_report(const health_inputs& from) {
  const auto& state = *from.state;
  const std::string mode = !state.consensus_enabled && !from.paired ? "none"
                           : state.load_balanced                    ? "load-balanced"
                           : state.virt_interface_script.empty()    ? "address"
                                                                    : "script";
  if (!from.vip)
    return {.mode = "unknown", .address = mode == "address" || mode == "script" ? state.virt_addr : ""};
  const auto& vip = *from.vip;
  const bool has_holder = from.consensus && !state.load_balanced && from.node.role != msg::node_role::forming;
  return {.consensus_id = state.consensus_id,
          .mode = mode,
          .address = state.virt_addr,
          .addresses = vip.addresses,
          .interface = state.virt_interface,
          .script = state.virt_interface_script,
          .holder = has_holder ? consensus_id_of(from, from.consensus->active_id) : "",
          .holding = vip.holding,
          .term = from.consensus ? from.consensus->term : 0,
          .lease_left_ms = vip.lease_left_ms,
          .link_up = vip.link_up,
          .trouble = vip.trouble,
          .last_error = vip.last_error,
          .announced_ms = vip.announced_ms,
          .conflicts = {vip.conflicts, vip.conflict_mac, vip.conflict_ms},
          .guard = {vip.guard_ready, vip.guard_missing, vip.guard_pid, vip.keeper_pid, vip.guard_restarts},
          .counters = {.taken = vip.taken,
                       .released = vip.released,
                       .lapsed = vip.lapsed,
                       .restored = vip.restored,
                       .strays = vip.strays,
                       .announcements = vip.announcements,
                       .tickets_taken = vip.tickets_taken,
                       .tickets_repeated = vip.tickets_repeated,
                       .tickets_relayed = vip.tickets_relayed,
                       .tickets_refused = vip.tickets_refused,
                       .pauses = vip.pauses}};
}

msg::member_health health_report(const health_inputs& from) {
  auto out = cluster_report(from);
  out.consensus_id = from.state->consensus_id;
  out.kernel = from.kernel;
  out.time_ms = from.time_ms;
  out.supervised = from.supervised;
  out.state_differs = from.state_differs;
  out.program = program_report(from.installed);
  const auto ms = [](raft::duration span) {
    return static_cast<std::uint64_t>(span / std::chrono::milliseconds(1));
  };
  out.timing = msg::timing_report{ms(from.limits.heartbeat_interval), ms(from.limits.election_timeout_min),
                                  ms(from.limits.lease_length)};
  out.unresponsive = unresponsive_actors(from);
  out.able = own_capability(from);
  out.consensus = consensus_report(from, from.consensus.value_or(msg::consensus_status{}));
  if (from.cluster->removed) // consensus knows only of a committed removal
    out.consensus.role = "removed";
  if (from.consensus && !from.consensus->node_id.empty())
    add_view(from, *from.consensus, out);
  out.log_responds = from.log.has_value();
  out.log_response_us = from.log_response_us;
  if (const auto& log = from.log)
    out.log =
        msg::log_health{log->log_bytes, log->generation, log->synced_index, log->syncs, log->longest_sync_us};
  if (from.files)
    out.files = files_report(*from.files);
  out.vip = vip_report(from);
  out.links = links_report(from);
  for (const auto& row : from.actors) {
    if (row.state != "running" || row.restarts > 0)
      out.actors.push_back({row.name, row.state, row.restarts, row.last_error, row.killed});
  }
  for (const auto& error : from.errors)
    out.errors.push_back({error.event, error.reason, error.advice});
  return out;
}

} // namespace holdfast::node
