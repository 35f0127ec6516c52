#include "actors/protocol/health_json.hpp"

#include "net/peer/peer_hello.hpp"
#include "util/json_fields.hpp"

namespace holdfast::protocol {

namespace {

/// What must be equal on all members, in milliseconds.
std::string timing_json(const raft::limits& limits) {
  const auto ms = [](raft::duration span) {
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(span).count());
  };
  return msg::json_object()
      .number("Heartbeat", ms(limits.heartbeat_interval))
      .number("ElectionTimeout", ms(limits.election_timeout_min))
      .number("Lease", ms(limits.lease_length))
      .take();
}

std::string persistent_errors_json(const std::vector<msg::persistent_error>& errors) {
  std::vector<std::string> out;
  out.reserve(errors.size());
  for (const auto& error : errors)
    out.push_back(msg::json_object()
                      .text("Event", error.event)
                      .text("Reason", error.reason)
                      .text("Advice", error.advice)
                      .take());
  return msg::json_list(out);
}

/// Actors that are not plainly running, and those that were started again.
std::string troubled_actors(const std::vector<msg::actor_row>& rows) {
  std::vector<std::string> out;
  for (const auto& row : rows) {
    if (row.state == "running" && row.restarts == 0)
      continue;
    out.push_back(msg::json_object()
                      .text("Name", row.name)
                      .text("State", row.state)
                      .number("Restarts", row.restarts)
                      .text("LastError", row.last_error)
                      .take());
  }
  return msg::json_list(out);
}

std::string links_json(const std::vector<msg::link_row>& rows) {
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const auto& row : rows) {
    out.push_back(msg::json_object()
                      .text("ConsensusID", row.peer)
                      .flag("Up", row.up)
                      .flag("Bulk", row.bulk_up)
                      .text("Trouble", row.trouble)
                      .take());
  }
  return msg::json_list(out);
}

std::string progress_json(const msg::consensus_status& status) {
  std::vector<std::string> out;
  out.reserve(status.progress.size());
  for (const auto& row : status.progress) {
    out.push_back(
        msg::json_object()
            .text("ConsensusID", row.id)
            .number("Match", row.match)
            .number("Behind", row.behind)
            .number("SilentMs", static_cast<std::uint64_t>(std::max<std::int64_t>(row.silent_ms, 0)))
            .flag("Snapshot", row.snapshot)
            .number("StalledMs", static_cast<std::uint64_t>(row.stalled_ms))
            .flag("Reconnects", row.reconnects)
            .take());
  }
  return msg::json_list(out);
}

void write_consensus(json::field_writer map, const msg::consensus_status& status) {
  map("Role", status.role, "Term", status.term, "Leader", status.leader_id, "Active", status.active_id);
  map("Voters", status.voters, "FailureTolerance", status.failure_tolerance);
  map("CommitIndex", status.commit_index, "AppliedIndex", status.applied_index, "LastIndex",
      status.last_index);
  map("SyncP99Us", status.own.sync_p99_us, "LoopLateUs", status.own.loop_late_us);
  map("DiskFull", status.disk_full, "DiskFree", status.own.disk_free, "DiskSize", status.own.disk_size);
  map("Crashes", status.own.crashes, "Draining", status.own.draining);
  map("Illness", status.own.illness, "IllnessReason", status.own_figures);
  map("WriteRefusal", status.write_refusal, "RoleMovesOften", status.role_moves_often);
  if (!status.services.empty())
    map("Services", status.services);
}

void write_versions(json::field_writer map, const msg::installed_program& installed) {
  map("Version", HOLDFAST_VERSION, "Protocol", net::newest_protocol, "OldestProtocol", net::oldest_protocol);
  map("Installed", installed.version, "Replaced", installed.replaced);
  map("InstalledTrouble", installed.trouble, "InstalledFormat", installed.format);
  map("InstalledOldestProtocol", installed.oldest_protocol, "InstalledProtocol", installed.newest_protocol);
}

} // namespace

std::string to_json(const msg::files_status& files) {
  return msg::json_object()
      .number("Missing", files.own.missing)
      .number("MissingBytes", files.own.missing_bytes)
      .number("FreeBytes", files.own.free_bytes)
      .flag("Full", files.own.full)
      .number("Bad", files.bad)
      .number("Strangers", files.strangers)
      .number("Aside", files.aside)
      .text("AsideDirectory", files.aside_directory)
      .raw("Lost", json::encode(files.lost))
      .text("SharesTreeWith", files.shares_tree_with)
      .text("NamesClash", files.names_clash)
      .text("Trouble", files.trouble)
      .take();
}

std::string to_json(const msg::vip_report& report) {
  const auto& vip = report.status;
  const auto number = [](std::int64_t n) { return std::to_string(n); };
  auto guard = msg::json_object()
                   .flag("Ready", vip.guard_ready)
                   .text("Missing", vip.guard_missing)
                   .raw("Pid", number(vip.guard_pid))
                   .raw("KeeperPid", number(vip.keeper_pid))
                   .number("Restarts", vip.guard_restarts)
                   .take();
  auto counts = msg::json_object()
                    .number("Taken", vip.taken)
                    .number("Released", vip.released)
                    .number("Lapsed", vip.lapsed)
                    .number("Restored", vip.restored)
                    .number("Strays", vip.strays)
                    .number("Announcements", vip.announcements)
                    .number("TicketsTaken", vip.tickets_taken)
                    .number("TicketsRepeated", vip.tickets_repeated)
                    .number("TicketsRelayed", vip.tickets_relayed)
                    .number("TicketsRefused", vip.tickets_refused)
                    .take();
  auto conflicts = msg::json_object()
                       .number("Count", vip.conflicts)
                       .text("Mac", vip.conflict_mac)
                       .raw("AgoMs", number(vip.conflict_ms))
                       .take();
  return msg::json_object()
      .text("ConsensusID", report.consensus_id)
      .text("Mode", report.mode)
      .text("VirtAddr", report.address)
      .raw("Addresses", json::encode(vip.addresses))
      .text("VirtInterface", report.interface)
      .text("VirtInterfaceScript", report.script)
      .text("Holder", report.holder)
      .flag("Holding", vip.holding)
      .number("Epoch", report.term)
      .raw("LeaseLeftMs", number(vip.lease_left_ms))
      .flag("LinkUp", vip.link_up)
      .text("Trouble", vip.trouble)
      .text("LastError", vip.last_error)
      .raw("LastAnnouncementAgoMs", number(vip.announced_ms))
      .raw("Conflicts", conflicts)
      .raw("Guard", guard)
      .raw("Counters", counts)
      .take();
}

std::string to_json(const msg::member_health& health) {
  msg::json_object out;
  const json::field_writer map{out.writer()};
  map("ConsensusID", health.consensus_id, "Name", health.name, "TimeMs", health.time_ms);
  write_versions(map, health.installed);
  write_consensus(map, health.consensus);
  map("Kernel", health.kernel, "Supervised", health.supervised, "VoteWaits", health.vote_waits);
  map("Joining", health.joining, "Copied", health.copied, "KeyUnknown", health.key_unknown);
  map("Format", health.format, "UpgradedAt", health.upgraded_s, "StateDiffers", health.state_differs);
  map("BackupBytes", health.backup_bytes, "BackupAgeS", health.backup_age_s);
  map("LogAnswers", health.log.has_value(), "LogAnswerUs", health.log_response_us);
  if (const auto& log = health.log) {
    map("LogBytes", log->log_bytes, "Generation", log->generation, "SyncedIndex", log->synced_index);
    map("Syncs", log->syncs, "LongestSyncUs", log->longest_sync_us);
  }
  if (health.files)
    out.raw("Files", to_json(*health.files));
  if (health.certificates)
    msg::certificate_dates::fields(*health.certificates, map);
  if (health.api)
    msg::api_health::fields(*health.api, map);
  map("Members", health.members, "Refused", health.refused, "Trends", health.trends);
  return out.raw("Timing", timing_json(health.limits))
      .raw("Errors", persistent_errors_json(health.errors))
      .raw("Progress", progress_json(health.consensus))
      .raw("Links", links_json(health.links))
      .raw("Actors", troubled_actors(health.actors))
      .raw("Vip", health.vip ? to_json(*health.vip) : R"({"Mode":"unknown"})")
      .take();
}

std::string to_json(const msg::notice_fields& fields) {
  msg::json_object out;
  for (const auto& [key, field] : fields)
    json::field_writer{out.writer()}(key, field);
  return fields.empty() ? "null" : out.take();
}

} // namespace holdfast::protocol
