// The health report of one member, which `system/consensus/health` serves and findings are derived from. It
// holds no secrets, and names members by their ConsensusID. Earlier releases send fewer fields. Pure values.
#pragma once

#include "store/duty_types.hpp"
#include "store/link_quality.hpp"
#include "store/service_status.hpp"
#include "store/space/report.hpp"
#include "store/virtual_ip.hpp"

#ifndef HOLDFAST_NO_TRANSITIVE_TABLES
#include "store/duties.hpp"
#endif

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

namespace holdfast::msg {

/// Maps the keys of `group` into the enclosing object. An empty one writes no keys.
template <class Group>
void inline_fields(const std::optional<Group>& group, auto&& map) {
  if (group)
    Group::fields(*group, map);
}
template <class Group>
void inline_fields(std::optional<Group>& group, auto&& map) {
  Group::fields(group.emplace(), map);
}

/// Holds names, because a later release may know more parts and rules.
struct fault_report {
  std::string part{};
  std::string rule{};   ///< R1 to R15; empty: not known
  std::string reason{}; ///< a digest carries none
  static void fields(auto& self, auto&& map) {
    map("Part", self.part, "Rule", self.rule, "Reason", self.reason);
  }
};

/// What a member can do, and why not more.
struct capability {
  std::vector<fault_report> faults{};
  std::optional<std::vector<std::string>> duties{}; ///< nothing: not known
  static void fields(auto& self, auto&& map) { map("Faults", self.faults, "Duties", self.duties); }

  [[nodiscard]] bool is_faulty(part id) const {
    return std::ranges::count(faults, duty_table::row(id).name, &fault_report::part) > 0;
  }
  /// Empty if they are not known.
  [[nodiscard]] duty_set lost_duties() const {
    duty_set lost;
    for (std::size_t at = 0; duties && at < duty_names.size(); ++at) {
      if (std::ranges::count(*duties, duty_names.at(at)) == 0)
        lost.add(static_cast<duty>(at));
    }
    return lost;
  }
};

struct guard_health {
  bool ready = false;
  std::string missing{};
  std::int64_t pid = -1;
  std::int64_t keeper_pid = -1;
  std::uint64_t restarts = 0;
  static void fields(auto& self, auto&& map) {
    map("Ready", self.ready, "Missing", self.missing, "Pid", self.pid, "KeeperPid", self.keeper_pid);
    map("Restarts", self.restarts);
  }
};

struct vip_conflicts {
  std::uint64_t count = 0;
  std::string mac{};
  std::int64_t ago_ms = -1;
  static void fields(auto& self, auto&& map) {
    map("Count", self.count, "Mac", self.mac, "AgoMs", self.ago_ms);
  }
};

struct vip_counters {
  std::uint64_t taken = 0;
  std::uint64_t released = 0;
  std::uint64_t lapsed = 0;
  std::uint64_t restored = 0;
  std::uint64_t strays = 0;
  std::uint64_t announcements = 0;
  std::uint64_t tickets_taken = 0;
  std::uint64_t tickets_repeated = 0;
  std::uint64_t tickets_relayed = 0;
  std::uint64_t tickets_refused = 0;
  std::uint64_t pauses = 0;
  static void fields(auto& self, auto&& map) {
    map("Taken", self.taken, "Released", self.released, "Lapsed", self.lapsed, "Restored", self.restored);
    map("Strays", self.strays, "Announcements", self.announcements, "TicketsTaken", self.tickets_taken);
    map("TicketsRepeated", self.tickets_repeated, "TicketsRelayed", self.tickets_relayed);
    map("TicketsRefused", self.tickets_refused, "Pauses", self.pauses);
  }
};

/// Also the body of `system/vip`. See vip_status for the meaning of the fields.
struct vip_report {
  std::string consensus_id{};
  /// none, load-balanced, address or script; unknown while the actor `vip` does not respond.
  std::string mode{};
  std::string address{};
  std::vector<virtual_ip> addresses{};
  std::string interface {};
  std::string script{};
  std::string holder{};
  bool holding = false;
  std::uint64_t term = 0;
  std::int64_t lease_left_ms = 0;
  bool link_up = false;
  std::string trouble{};
  std::string last_error{};
  std::int64_t announced_ms = -1;
  vip_conflicts conflicts{};
  guard_health guard{};
  vip_counters counters{};
  static void fields(auto& self, auto&& map) {
    map("Mode", self.mode, "VirtAddr", self.address);
    if (self.mode == "unknown")
      return;
    map("ConsensusID", self.consensus_id, "Addresses", self.addresses, "VirtInterface", self.interface);
    map("VirtInterfaceScript", self.script, "Holder", self.holder, "Holding", self.holding);
    map("Epoch", self.term, "LeaseLeftMs", self.lease_left_ms, "LinkUp", self.link_up);
    map("Trouble", self.trouble, "LastError", self.last_error, "LastAnnouncementAgoMs", self.announced_ms);
    map("Conflicts", self.conflicts, "Guard", self.guard, "Counters", self.counters);
  }
};

/// See files_status for the meaning of the fields.
struct files_health {
  std::uint64_t missing = 0;
  std::uint64_t missing_bytes = 0;
  std::uint64_t free_bytes = 0;
  bool full = false;
  std::uint64_t bad = 0;
  std::uint64_t repaired = 0;
  std::uint64_t strangers = 0;
  std::uint64_t aside = 0;
  std::string aside_directory{};
  std::vector<std::string> lost{};
  std::string shares_tree_with{};
  std::string names_clash{};
  std::string trouble{};
  std::string root_trouble{};
  static void fields(auto& self, auto&& map) {
    map("Missing", self.missing, "MissingBytes", self.missing_bytes, "FreeBytes", self.free_bytes);
    map("Full", self.full, "Bad", self.bad, "Repaired", self.repaired, "Strangers", self.strangers);
    map("Aside", self.aside, "AsideDirectory", self.aside_directory, "Lost", self.lost);
    map("SharesTreeWith", self.shares_tree_with, "NamesClash", self.names_clash, "Trouble", self.trouble);
    map("RootTrouble", self.root_trouble);
  }
};

struct link_health {
  std::string consensus_id{};
  bool up = false; ///< it is connected
  bool bulk = false;
  std::string trouble{};
  link_quality quality{}; ///< unknown in the report of a release before 0.6.0
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Up", self.up, "Bulk", self.bulk, "Trouble", self.trouble);
    link_quality::fields(self.quality, map);
  }
};

/// A member as the reporting one knows it, from its record and its newest digest and summary.
struct peer_health {
  std::string consensus_id{};
  std::string name{};
  std::string api_url{};
  bool observer = false;
  bool votes = false;
  std::optional<bool> without_console{};
  std::optional<std::string> version{};
  std::optional<bool> silent{};
  std::optional<std::int64_t> clock_offset_us{};
  std::optional<std::int64_t> clock_error_us{};
  capability able{};
  std::optional<bool> holding{}; ///< the virtual IP
  std::optional<std::uint64_t> sync_p99_us{};
  std::optional<bool> slow_disk{};
  std::optional<service_counts> services{};
  // Not in JSON.
  std::string raft_id{};
  bool sends_digests = false;
  // From its summary, which may have come through other members. `bulk` of its links is not known.
  std::optional<std::vector<link_health>> links{};
  std::optional<std::string> active_id{};
  std::optional<std::uint64_t> memory_budget{}; ///< see space::capacity
  std::optional<std::uint64_t> log_disk{};
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Name", self.name, "ApiUrl", self.api_url);
    map("MemoryBudget", self.memory_budget, "LogDisk", self.log_disk);
    map("Observer", self.observer, "Votes", self.votes, "WithoutConsole", self.without_console);
    map("Version", self.version, "Silent", self.silent, "ClockOffsetUs", self.clock_offset_us);
    map("ClockErrorUs", self.clock_error_us, "Holding", self.holding, "SyncP99Us", self.sync_p99_us);
    map("SlowDisk", self.slow_disk, "ServiceCounts", self.services, "Links", self.links, "Active",
        self.active_id);
    capability::fields(self.able, map);
  }
};

/// Times are in seconds.
struct certificate_dates {
  std::uint64_t ends = 0;
  std::uint64_t made = 0;
  std::uint64_t newest_root = 0;
  std::uint64_t newest_root_made = 0;
  std::uint64_t newest_root_ends = 0;
  std::int64_t root_rotation = 0;
  static void fields(auto& self, auto&& map) {
    map("CertificateEnds", self.ends, "CertificateMade", self.made, "NewestRoot", self.newest_root);
    map("NewestRootMade", self.newest_root_made, "NewestRootEnds", self.newest_root_ends);
    map("RootRotation", self.root_rotation);
  }
};

struct refused_certificate {
  std::string consensus_id{};
  std::string why{};
  std::int64_t ago_ms = 0;
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Why", self.why, "AgoMs", self.ago_ms);
  }
};

/// The part that the actor `api` knows.
struct api_health {
  bool default_password = false;
  std::int64_t certificate_ends_s = 0;
  std::optional<std::uint64_t> log_bytes{};
  std::optional<std::uint64_t> log_limit_bytes{};
  std::optional<std::string> not_in_backups{};
  std::optional<std::int64_t> certificate_starts_s{};
  /// Of a supplied certificate that a member presents besides the cluster's.
  std::optional<std::int64_t> node_certificate_starts_s{};
  std::optional<std::int64_t> node_certificate_ends_s{};
  static void fields(auto& self, auto&& map) {
    map("DefaultPassword", self.default_password, "ApiCertificateEnds", self.certificate_ends_s);
    map("JobLogBytes", self.log_bytes, "JobLogLimitBytes", self.log_limit_bytes);
    map("NotInBackups", self.not_in_backups, "ApiCertificateStarts", self.certificate_starts_s);
    map("NodeCertificateStarts", self.node_certificate_starts_s, "NodeCertificateEnds",
        self.node_certificate_ends_s);
  }
};

struct actor_trend {
  std::string name{};
  std::uint64_t mailbox = 0;
  std::uint64_t stuck_s = 0;
  bool growing = false;
  std::uint64_t restarts = 0;
  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "Mailbox", self.mailbox, "StuckS", self.stuck_s, "Growing", self.growing);
    map("Restarts", self.restarts);
  }
};

/// What only a series of reports shows.
struct health_trends {
  std::uint64_t disk_full_in_s = 0; ///< 0: not in sight
  std::vector<actor_trend> actors{};
  std::uint64_t lapses = 0; ///< of the lease on the virtual IP, in the last minute
  static void fields(auto& self, auto&& map) {
    map("DiskFullInS", self.disk_full_in_s, "Actors", self.actors, "Lapses", self.lapses);
  }
};

/// An actor that is not running, or was restarted.
struct troubled_actor {
  std::string name{};
  std::string state{};
  std::uint64_t restarts = 0;
  std::string last_error{};
  std::optional<bool> killed{}; ///< releases up to 0.4.0 send only the text
  [[nodiscard]] bool was_killed() const {
    return killed.value_or(last_error.starts_with("exit_reason(kill"));
  }
  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "State", self.state, "Restarts", self.restarts, "LastError", self.last_error);
    map("Killed", self.killed);
  }
};

/// See member_progress for the meaning of the fields.
struct follower_health {
  std::string consensus_id{};
  std::uint64_t match = 0;
  std::uint64_t behind = 0;
  std::uint64_t silent_ms = 0;
  bool snapshot = false;
  std::uint64_t stalled_ms = 0;
  bool reconnects = false;
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Match", self.match, "Behind", self.behind);
    map("SilentMs", self.silent_ms, "Snapshot", self.snapshot, "StalledMs", self.stalled_ms);
    map("Reconnects", self.reconnects);
  }
};

struct error_report {
  std::string event{};
  std::string reason{};
  std::string advice{};
  static void fields(auto& self, auto&& map) {
    map("Event", self.event, "Reason", self.reason, "Advice", self.advice);
  }
};

/// In milliseconds. These should be equal on all members.
struct timing_report {
  std::uint64_t heartbeat = 0;
  std::uint64_t election_timeout = 0;
  std::uint64_t lease = 0;
  static void fields(auto& self, auto&& map) {
    map("Heartbeat", self.heartbeat, "ElectionTimeout", self.election_timeout, "Lease", self.lease);
  }
};

struct log_health {
  std::uint64_t bytes = 0;
  std::uint64_t generation = 0;
  std::uint64_t synced_index = 0;
  std::uint64_t syncs = 0;
  std::uint64_t longest_sync_us = 0;
  static void fields(auto& self, auto&& map) {
    map("LogBytes", self.bytes, "Generation", self.generation, "SyncedIndex", self.synced_index);
    map("Syncs", self.syncs, "LongestSyncUs", self.longest_sync_us);
  }
};

/// The program that runs, and the one that the next start would run (see installed_program).
struct program_health {
  std::string version{};
  std::uint64_t protocol = 0;
  std::uint64_t oldest_protocol = 0;
  std::string installed{};
  bool replaced = false;
  std::string installed_trouble{};
  std::uint64_t installed_format = 0;
  std::uint64_t installed_oldest_protocol = 0;
  std::uint64_t installed_protocol = 0;
  static void fields(auto& self, auto&& map) {
    map("Version", self.version, "Protocol", self.protocol, "OldestProtocol", self.oldest_protocol);
    map("Installed", self.installed, "Replaced", self.replaced, "InstalledTrouble", self.installed_trouble);
    map("InstalledFormat", self.installed_format, "InstalledOldestProtocol", self.installed_oldest_protocol);
    map("InstalledProtocol", self.installed_protocol);
  }
};

/// See consensus_status and member_digest for the meaning of the fields.
struct consensus_health {
  std::string role{};
  std::uint64_t term = 0;
  std::string leader_id{};
  std::string active_id{};
  std::uint64_t voters = 0;
  std::optional<std::uint64_t> failure_tolerance{};
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t last_index = 0;
  std::optional<std::uint64_t> sync_p99_us{}; ///< release 0.1.0 reports only the slowest sync
  bool slow_disk = false;                     ///< it shows the sign of rule R4 or R5
  std::uint64_t loop_late_us = 0;
  bool disk_full = false;
  std::uint64_t disk_free = 0;
  std::uint64_t disk_size = 0;
  std::uint64_t crashes = 0;
  bool draining = false;
  std::string illness{};
  std::string illness_reason{};
  std::string write_refusal{};
  bool role_moves_often = false;
  std::vector<service_status> services{};
  std::vector<follower_health> progress{};
  static void fields(auto& self, auto&& map) {
    map("Role", self.role, "Term", self.term, "Leader", self.leader_id, "Active", self.active_id);
    map("Voters", self.voters, "FailureTolerance", self.failure_tolerance, "CommitIndex", self.commit_index);
    map("AppliedIndex", self.applied_index, "LastIndex", self.last_index, "SyncP99Us", self.sync_p99_us);
    map("SlowDisk", self.slow_disk, "LoopLateUs", self.loop_late_us, "DiskFull", self.disk_full);
    map("DiskFree", self.disk_free, "DiskSize", self.disk_size, "Crashes", self.crashes);
    map("Draining", self.draining, "Illness", self.illness, "IllnessReason", self.illness_reason);
    map("WriteRefusal", self.write_refusal, "RoleMovesOften", self.role_moves_often);
    map("Progress", self.progress);
    constexpr bool writing = std::is_const_v<std::remove_reference_t<decltype(self)>>;
    if (!writing || !self.services.empty())
      map("Services", self.services);
  }
};

struct member_health {
  std::string consensus_id{};
  std::string name{};
  std::string kernel{};
  std::int64_t time_ms = 0;
  program_health program{};
  consensus_health consensus{};
  capability able{};
  /// Actors that contributed nothing current to this report. Their fields are empty.
  std::vector<std::string> unresponsive{};
  std::optional<timing_report> timing{};
  bool log_responds = false;
  std::int64_t log_response_us = 0;
  std::optional<log_health> log{};
  std::optional<files_health> files{};
  vip_report vip{};
  std::vector<link_health> links{};
  std::vector<troubled_actor> actors{};
  std::vector<peer_health> members{};
  std::vector<error_report> errors{};
  std::optional<certificate_dates> certificates{};
  std::vector<refused_certificate> refused{};
  bool supervised = false;
  bool joining = false;
  bool copied = false;
  bool key_unknown = false;
  std::uint64_t format = 0;
  std::uint64_t upgraded_s = 0;
  std::uint64_t state_differs = 0; ///< the log index; 0: it does not
  std::uint64_t backup_bytes = 0;
  std::optional<std::uint64_t> backup_age_s{};
  std::string vote_waits{};
  std::optional<api_health> api{};
  std::optional<health_trends> trends{};
  std::optional<space::report> space_use{};

  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Name", self.name, "TimeMs", self.time_ms, "Kernel", self.kernel);
    program_health::fields(self.program, map);
    consensus_health::fields(self.consensus, map);
    capability::fields(self.able, map);
    map("Unresponsive", self.unresponsive, "Supervised", self.supervised, "VoteWaits", self.vote_waits);
    map("Joining", self.joining, "Copied", self.copied, "KeyUnknown", self.key_unknown);
    map("Format", self.format, "UpgradedAt", self.upgraded_s, "StateDiffers", self.state_differs);
    map("BackupBytes", self.backup_bytes, "BackupAgeS", self.backup_age_s);
    map("LogAnswers", self.log_responds, "LogAnswerUs", self.log_response_us);
    inline_fields(self.log, map);
    inline_fields(self.certificates, map);
    inline_fields(self.api, map);
    map("Files", self.files, "Members", self.members, "Refused", self.refused, "Trends", self.trends);
    map("Timing", self.timing, "Errors", self.errors, "Links", self.links, "Actors", self.actors);
    map("Vip", self.vip);
    if (!std::is_const_v<std::remove_reference_t<decltype(self)>> || self.space_use)
      map("Space", self.space_use);
  }

  /// See node_status::holds_role().
  [[nodiscard]] bool holds_role() const {
    return !consensus_id.empty() && consensus.active_id == consensus_id;
  }
  [[nodiscard]] bool is_unresponsive(part actor) const {
    return std::ranges::count(unresponsive, duty_table::row(actor).name) > 0;
  }
};
using member_health_ptr = std::shared_ptr<const member_health>;

} // namespace holdfast::msg
