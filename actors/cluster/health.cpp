#include "actors/cluster/health.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "util/error_table.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

#include <sys/utsname.h>

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto part_limit = 400ms; ///< for each part, so that all of it is there within a second (STA-10)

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

std::string files_json(const msg::files_status& files) {
  std::vector<std::string> lost;
  for (const auto& name : files.lost)
    lost.push_back(msg::json_string(name));
  return msg::json_object()
      .number("Missing", files.own.missing)
      .number("MissingBytes", files.own.missing_bytes)
      .number("FreeBytes", files.own.free_bytes)
      .flag("Full", files.own.full)
      .number("Bad", files.bad)
      .number("Strangers", files.strangers)
      .number("Aside", files.aside)
      .text("AsideDirectory", files.aside_directory)
      .raw("Lost", msg::json_list(lost))
      .text("SharesTreeWith", files.shares_tree_with)
      .text("NamesClash", files.names_clash)
      .text("Trouble", files.trouble)
      .take();
}

std::string persistent_errors_json() {
  std::vector<std::string> out;
  for (const auto& error : msg::logged_errors().current(runtime::clock::now()))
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

/// A node of a pair leads its own log even while it may not serve.
bool is_fenced(const cluster_config& config) {
  const auto place = config.place ? config.place->get() : nullptr;
  return place && place->paired && !place->serves;
}

} // namespace

std::string health::links_json(const std::vector<msg::link_row>& rows) const {
  std::vector<std::string> out;
  for (const auto& row : rows) {
    out.push_back(msg::json_object()
                      .text("ConsensusID", known_.to_consensus_id(row.peer))
                      .flag("Up", row.up)
                      .flag("Bulk", row.bulk_up)
                      .text("Trouble", row.trouble)
                      .take());
  }
  return msg::json_list(out);
}

std::string health::progress_json(const msg::consensus_status& status) const {
  std::vector<std::string> out;
  for (const auto& row : status.progress) {
    out.push_back(
        msg::json_object()
            .text("ConsensusID", known_.to_consensus_id(row.id))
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

/// What `ha upgrade` and the support archive need, and the age of the last backup.
void health::write_upkeep(msg::json_object& out) const {
  const auto installed = config_.installed();
  utsname host{};
  ::uname(&host);
  out.text("Installed", installed.version)
      .flag("Replaced", installed.replaced)
      .text("InstalledTrouble", installed.trouble)
      .number("InstalledFormat", installed.format)
      .number("InstalledOldestProtocol", installed.oldest_protocol)
      .number("InstalledProtocol", installed.newest_protocol)
      .number("OldestProtocol", net::oldest_protocol)
      .flag("Supervised", config_.restart != nullptr)
      .text("Kernel", std::string(host.release) + " " + host.machine);
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  if (known_.backup_made_ms != 0)
    out.number("BackupAgeS", (now_ms - std::min(now_ms, known_.backup_made_ms)) / 1000);
}

std::string health::members_json(const msg::consensus_status& status) const {
  std::vector<std::string> out;
  for (const auto& member : known_members(known_, config_)) {
    msg::json_object row;
    row.text("ConsensusID", member.consensus_id)
        .text("Name", member.name)
        .text("ApiUrl", member.api_url)
        .flag("Observer", member.observer)
        .flag("Votes", member.votes);
    const auto heard = std::ranges::find(status.digests, member.raft_id, &msg::heard_digest::id);
    // Members that tell their name also send digests, unless they went back to 0.1.0 and left their record as it was.
    // A consensus that does not answer has heard none.
    const auto link = known_.protocols.find(member.raft_id);
    const bool went_back = link != known_.protocols.end() && link->second == 1;
    if (went_back)
      row.flag("WithoutConsole", true);
    if (const auto* record = known_.records.by_raft_id(member.raft_id))
      row.text("Version", record->version)
          .flag("Silent", !record->name.empty() && !went_back && member.raft_id != status.node_id &&
                              !status.node_id.empty() && heard == status.digests.end());
    if (heard != status.digests.end())
      row.raw("ClockOffsetUs", std::to_string(heard->clock_offset_us))
          .raw("ClockErrorUs", std::to_string(heard->clock_error_us));
    out.push_back(row.take());
  }
  return msg::json_list(out);
}

void health::write_vitals(const msg::consensus_status& status, msg::json_object& out) const {
  out.text("Name", name_of_member(known_.state->consensus_id, known_, config_))
      .raw("Members", members_json(status))
      .number("SyncP99Us", status.own.sync_p99_us)
      .number("LoopLateUs", status.own.loop_late_us)
      .number("DiskFree", status.own.disk_free)
      .number("DiskSize", status.own.disk_size)
      .number("Crashes", status.own.crashes)
      .flag("Draining", status.own.draining)
      .text("Illness", status.own.illness)
      .text("IllnessReason", status.own_figures)
      .text("WriteRefusal", status.write_refusal)
      .raw("Errors", persistent_errors_json())
      .flag("RoleMovesOften", status.role_moves_often)
      .number("StateDiffers", config_.verdict ? config_.verdict->differs.load() : 0);
  if (status.failure_tolerance)
    out.number("FailureTolerance", *status.failure_tolerance);
}

awaitable<msg::cluster_answer> health::report() {
  const auto seen = co_await node_.status();
  const auto began = runtime::clock::now();
  const auto digest =
      co_await config_.ask->ask(config_.log_writer, part_limit, msg::digests_atom::value, std::uint64_t{0});
  const auto waited =
      std::chrono::duration_cast<std::chrono::microseconds>(runtime::clock::now() - began).count();
  const auto links = co_await config_.ask->ask(config_.links, part_limit, msg::status_atom::value);
  const auto actors = co_await config_.ask->ask(config_.node, part_limit, msg::actors_atom::value);
  const auto vip = co_await config_.ask->ask(config_.vip, part_limit, msg::status_atom::value);
  msg::files_status_ptr files;
  if (config_.files) {
    const auto asked = co_await config_.ask->ask(config_.files, part_limit, msg::status_atom::value);
    files = asked ? *asked.value : nullptr;
  }
  msg::json_object out;
  out.text("ConsensusID", known_.state->consensus_id)
      .text("Version", HOLDFAST_VERSION)
      .number("Protocol", net::newest_protocol)
      .raw("Timing", timing_json(config_.limits))
      .number("TimeMs", static_cast<std::uint64_t>(msg::wall_ms()))
      .text("Role", seen.role)
      .number("Term", seen.term)
      .text("Leader", known_.to_consensus_id(seen.leader_id))
      .text("Active", is_fenced(config_) ? std::string() : known_.to_consensus_id(seen.active_id))
      .number("Voters", seen.voters)
      .number("CommitIndex", seen.commit_index)
      .number("AppliedIndex", seen.applied_index)
      .number("LastIndex", seen.last_index)
      .flag("DiskFull", seen.disk_full)
      .number("BackupBytes", backups_.bytes())
      .flag("Joining", known_.enrolment.join() != nullptr)
      .flag("Copied", known_.copied)
      .flag("KeyUnknown", has_foreign_key(known_, config_))
      .number("Format", known_.records.format())
      .number("UpgradedAt", known_.records.global ? known_.records.global->upgraded_ms / 1000 : 0)
      .flag("LogAnswers", digest && digest.value.has_value())
      .number("LogAnswerUs", static_cast<std::uint64_t>(waited));
  if (digest) {
    out.number("LogBytes", digest.value->log_bytes)
        .number("Generation", digest.value->generation)
        .number("SyncedIndex", digest.value->synced_index)
        .number("Syncs", digest.value->syncs)
        .number("LongestSyncUs", digest.value->longest_sync_us);
  }
  if (files)
    out.raw("Files", files_json(*files));
  out.text("VoteWaits", known_.vote_waits);
  write_upkeep(out);
  write_vitals(seen, out);
  trust_.write_health(out);
  out.raw("Progress", progress_json(seen))
      .raw("Links", links ? links_json(*links.value) : "[]")
      .raw("Actors", actors ? troubled_actors(*actors.value) : "[]")
      .raw("Vip", vip ? vip_.json(*vip.value, seen) : R"({"Mode":"unknown"})");
  msg::cluster_answer answer;
  answer.json = out.take();
  co_return answer;
}

} // namespace holdfast::cluster
