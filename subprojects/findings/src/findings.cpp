#include "findings/findings_clock.hpp"
#include "findings/findings_parts.hpp"
#include "findings/findings_removal.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t lag_entries = 10'000; ///< beyond it a snapshot may be due

/// A member answers every request with this text when the others found its state wrong, or may find it wrong.
constexpr const char* state_differs = "Not serving: the state of ";

const examined_member* leader_of(const std::vector<examined_member>& members) {
  const examined_member* best = nullptr;
  for (const auto& member : members) {
    const bool leads = member.error.empty() && member.health.consensus.leader_id == member.id;
    if (leads && (best == nullptr || member.health.consensus.term > best->health.consensus.term))
      best = &member;
  }
  return best;
}

msg::api_health api_of(const examined_member& member) {
  return member.health.api.value_or(msg::api_health{});
}

msg::log_health log_of(const examined_member& member) {
  return member.health.log.value_or(msg::log_health{});
}

struct lag {
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  double seconds = 0;
};

/// How far a member is behind the leader. Bytes only compare within one generation of the log.
lag lag_of(const examined_member& member, const examined_member* leader) {
  lag out;
  if (leader == nullptr || leader == &member)
    return out;
  for (const auto& row : leader->health.consensus.progress) {
    if (row.consensus_id == member.id) {
      out.entries = row.behind;
      out.seconds = out.entries > 0 ? static_cast<double>(row.silent_ms) / 1000 : 0;
    }
  }
  const auto there = log_of(*leader).bytes;
  const auto here = log_of(member).bytes;
  const bool same = log_of(*leader).generation == log_of(member).generation;
  if (out.entries > 0 && same && there > here && !member.second_hand)
    out.bytes = there - here;
  return out;
}

/// Joins the findings of one rule about one member. The first has the severity, so the worst must come first.
std::vector<finding> one_for_each(std::vector<finding> found) {
  constexpr std::size_t long_enough = 600;
  const auto join = [](std::string& into, const std::string& more) {
    if (into.find(more) == std::string::npos && !into.ends_with("; and more"))
      into += into.size() < long_enough ? "; " + more : "; and more";
  };
  std::vector<finding> out;
  for (auto& one : found) {
    const auto same = std::ranges::find_if(out, [&](const finding& other) {
      return other.rule->id == one.rule->id && other.member == one.member;
    });
    if (same == out.end()) {
      out.push_back(std::move(one));
      continue;
    }
    join(same->what, one.what);
    join(same->remedy, one.remedy);
  }
  return out;
}

/// People read names. A remedy keeps its ids, for `ha remove` takes nothing else.
std::vector<finding> with_names(std::vector<finding> found, const std::vector<examined_member>& members) {
  for (const auto& member : members) {
    if (member.id.empty() || member.name.empty() ||
        std::ranges::count(members, member.name, &examined_member::name) > 1)
      continue;
    for (auto& one : found) {
      for (auto at = one.what.find(member.id); at != std::string::npos;
           at = one.what.find(member.id, at + member.name.size()))
        one.what.replace(at, member.id.size(), member.name);
    }
  }
  return found;
}

class examination {
public:
  examination(const std::vector<examined_member>& members, std::uint64_t now_s)
      : members_{members}, leader_{leader_of(members)}, now_s_{now_s} {}

  std::vector<finding> run() {
    const bool majority = !paired(members_) && look_at_quorum();
    const auto leader_id = leader_ != nullptr ? leader_->id : active_;
    examine_links(members_, leader_id, out_);
    look_at_moves();
    look_at_versions();
    look_at_gate();
    look_at_installed();
    examine_backups(members_, out_);
    look_at_recovery_key();
    look_at_password();
    look_at_job_logs();
    look_at_timing();
    examine_settings(members_, out_);
    examine_duties(members_, out_);
    examine_clocks(members_, out_);
    examine_vip(members_, out_);
    examine_trust(members_, now_s_, out_);
    examine_files(members_, out_);
    examine_services(members_, out_);
    examine_space(members_, out_);
    examine_standby(members_, out_);
    for (const auto& member : members_)
      look_at_member(member, majority);
    std::stable_sort(out_.begin(), out_.end(),
                     [](const finding& a, const finding& b) { return a.how > b.how; });
    return with_names(with_causes(one_for_each(std::move(out_)), leader_id), members_);
  }

private:
  void add(rule_ref rule, severity how, const std::string& member, std::string what, std::string remedy) {
    out_.push_back({rule, how, member, std::move(what), std::move(remedy)});
  }

  void look_at_member(const examined_member& member, bool majority) {
    const auto differs = member.health.state_differs;
    if (differs != 0 || member.diverged.value_or(member.error.find(state_differs) != std::string::npos))
      return add("state-differs", severity::error, member.id,
                 "is not serving: " +
                     (differs != 0 ? fmt::format("its state differs from the others' at index {}", differs)
                                   : member.error),
                 "if this persists, find out which members are inconsistent; this member's logs are in its "
                 "base root (wal and wal.damaged-*). Check the memory, disk and version of an inconsistent "
                 "member, remove it and enroll it again, which replays the log; with a consistent majority "
                 "the rest recover automatically");
    if (!member.cut_off && (is_in_reach(member) || !has_link_to(member, msg::link_condition::blocked)))
      look_at_progress(member);
    if (reports_expired_token(member.error))
      return; // it responds, and the clock is the finding
    // What follows from it (its links, its lag, that no spare is left) is no finding of its own.
    if (!member.error.empty() || member.cut_off)
      add_absence(member, majority);
    if (!member.error.empty())
      return;
    if (!member.cut_off)
      look_at_lag(member);
    if (!member.second_hand)
      examine_member(member, members_, out_);
  }

  [[nodiscard]] bool has_link_to(const examined_member& member, msg::link_condition condition) const {
    return std::ranges::any_of(members_, [&](const examined_member& one) { return link_of(one, member.id).quality.condition == condition; });
  }

  [[nodiscard]] bool is_reported(std::string_view event) const {
    return std::ranges::any_of(members_, [event](const examined_member& one) {
      return std::ranges::any_of(one.health.errors, [event](const auto& error) { return error.event == event; });
    });
  }

  /// Removal is suggested only if nothing shows that the member runs.
  void add_absence(const examined_member& member, bool majority) {
    const auto add_away = [&](std::string what, std::string remedy) {
      add("member-away", severity::error, member.id, std::move(what), std::move(remedy));
    };
    const std::string margin(majority && !spare_ ? no_margin : "");
    const std::string check_network(cut_off_remedy);
    const std::string check_daemon = "check that its daemon is running and its address is reachable";
    const bool gets_attempts = has_link_to(member, msg::link_condition::blocked);
    if (member.cut_off)
      add_away(std::string(cut_off_text) + margin, check_network);
    else if (member.heard)
      add_away("does not respond at " + member.address + ", although other members hear it: " + member.error,
               "check that its daemon is running and its API address is reachable from here");
    else if (gets_attempts && !majority)
      add_away("is running, but does not receive the packets of " + members_.front().name,
               "check the firewalls and routes between these hosts, beginning at " + members_.front().name);
    else if (gets_attempts)
      add_away("is running, but cut off: its connection attempts arrive, and the replies do not" + margin, check_network);
    else if (member.second_hand && !majority)
      add_away("is unknown from here: " + member.error, check_daemon);
    else
      add_away((member.second_hand ? "is unreachable: " : "does not respond at " + member.address + ": ") + member.error + margin,
               has_link_to(member, msg::link_condition::silent)
                   ? "its connections are still open: check whether its daemon or host is frozen or overloaded"
                   : check_daemon + (majority && !is_reported("second_cluster") ? std::string(removal_advice) + member.id : ""));
  }

  void look_at_moves() {
    if (std::ranges::any_of(members_,
                            [](const examined_member& one) { return one.health.consensus.role_moves_often; }))
      add("role-moves-often", severity::warning, "",
          "the active role has moved three times in ten minutes, and now stays where it is unless that "
          "member fails",
          "`holdfast journal` shows each reason; automatic switchover resumes after an hour, or after a "
          "manual transfer");
  }

  /// False when there is no majority, so that members cannot be removed.
  bool look_at_quorum() {
    std::uint64_t voters = 0;
    std::uint64_t term = 0;
    std::size_t answering = 0;
    std::size_t cut_off = 0;
    for (const auto& member : members_) {
      const auto& consensus = member.health.consensus;
      const bool votes = consensus.role != "learner" && !member.health.able.is_faulty(msg::part::consensus);
      cut_off += member.cut_off && votes ? 1 : 0;
      if (!is_in_reach(member))
        continue;
      answering += votes ? 1 : 0;
      if (consensus.term >= term) {
        term = consensus.term;
        voters = std::max(voters, consensus.voters);
        active_ = consensus.active_id.empty() ? active_ : consensus.active_id;
      } else if (active_.empty() && (member.second_hand || member.heard)) { // a summary has no term
        active_ = consensus.active_id;
      }
    }
    if (voters == 0) {
      // The other members may know better, and the actor is the finding.
      if (!members_.empty() && members_.front().own_view &&
          has_actor_finding(members_.front().health, msg::part::consensus))
        return false;
      add("nothing-known", severity::error, "", "quorum unknown: no member reported its health",
          "check the error from each member; the user needs permission to list `system`");
      return false;
    }
    const bool majority = answering >= voters / 2 + 1;
    spare_ = answering > voters / 2 + 1;
    if (!majority)
      add("no-quorum", severity::error, "",
          fmt::format(
              "no quorum: {} of {} voting members are reachable, {} are needed; writes are unavailable",
              answering, voters, voters / 2 + 1),
          answering + cut_off > voters / 2 ? "repair the network between the members: a majority of them is running"
          : members_.front().own_view && members_.front().health.joining
              ? "bring members back; this node has not finished joining, so it cannot replace them"
              : "bring members back, or use the side of the partition that has quorum; if a majority is "
                "permanently lost, stop the remaining members and run on one of them: holdfast system ha "
                "recover");
    if (is_reported("formation_waiting") || is_reported("cluster_awaits_peers"))
      return majority; // it is about to get further members
    if (majority && active_.empty())
      add("no-active", severity::error, "", "no member is active, although a quorum is reachable",
          "wait a few seconds; if this persists, check the leader's log for the reason");
    if (voters < 3)
      add("no-spare", severity::warning, "", fmt::format("not fault tolerant: {} voting member(s)", voters),
          "enroll members until there are three");
    else if (voters % 2 == 0)
      add("even-voters", severity::warning, "", fmt::format("an even number of voting members ({})", voters),
          "enroll one more, or remove one: an even member count adds no failure tolerance");
    return majority;
  }

  void look_at_versions() {
    std::set<std::string> seen;
    for (const auto& member : members_) {
      if (const auto& version = member.health.program.version; member.error.empty() && !version.empty())
        seen.insert(version);
    }
    if (seen.size() > 1)
      add("version-mixed", severity::warning, "",
          fmt::format("members run different versions: {}", fmt::join(seen, ", ")),
          "install the same version on all of them, then: holdfast ha upgrade");
  }

  /// An upgrade is finished by hand alone, and then forgotten easily.
  void look_at_gate() {
    constexpr std::uint64_t reminded_after = 7 * day_s;
    std::uint64_t since = 0;
    for (const auto& member : members_)
      since = std::max(since, member.error.empty() ? member.health.upgraded_s : 0);
    if (since != 0 && since + reminded_after < now_s_)
      add("gate-open", severity::warning, "",
          fmt::format(
              "all members have run the new version for {} days, but the cluster still uses the old format",
              (now_s_ - since) / day_s),
          "once you no longer need to downgrade: holdfast system ha upgrade --finish");
  }

  /// A package restarts nothing (VER-05).
  void look_at_installed() {
    for (const auto& member : members_) {
      const auto& installed = member.health.program.installed;
      if (const auto& trouble = member.health.program.installed_trouble; !trouble.empty())
        add("upgrade-waits", severity::warning, member.id, "would fail to restart: " + trouble,
            "reinstall the holdfastd package on that member");
      else if (member.health.program.replaced && !installed.empty())
        add("upgrade-waits", severity::note, member.id,
            fmt::format("{} installed, {} running", installed, member.health.program.version),
            "when all members have it installed: holdfast ha upgrade");
    }
  }

  /// A warning once the timer makes backups, because the operator then relies on them.
  void look_at_recovery_key() {
    for (const auto& member : members_) {
      if (const auto lost = api_of(member).not_in_backups.value_or(""); !lost.empty())
        return add("no-recovery-key", member.health.backup_age_s ? severity::warning : severity::note, "",
                   "no recovery key is set: a restore from backup would lose " + lost,
                   "run `holdfast backup key FILE`, and store that file away from the servers");
    }
  }

  void look_at_password() {
    const bool known = std::any_of(members_.begin(), members_.end(), [](const examined_member& member) {
      return member.error.empty() && api_of(member).default_password;
    });
    if (known)
      add("default-password", severity::warning, "",
          "ANYONE CAN LOG IN AS SUPERUSER: rocketskates has the default password",
          "change it now: holdfast users password rocketskates");
  }

  /// Warns before the logs of jobs are full: then agents are refused, and their jobs stop. All members hold
  /// the same logs.
  void look_at_job_logs() {
    constexpr std::uint64_t percent = 100;
    constexpr std::uint64_t warned_at = 80;
    std::uint64_t used = 0;
    for (const auto& member : members_) {
      const auto limit = member.error.empty() ? api_of(member).log_limit_bytes.value_or(0) : 0;
      used = std::max(used, limit == 0 ? 0 : api_of(member).log_bytes.value_or(0) * percent / limit);
    }
    if (used >= warned_at)
      add("job-logs-full", used >= percent - 1 ? severity::error : severity::warning, "",
          fmt::format("job logs use {} % of their memory because they are not moving to disk; when it is full, "
                      "tasks fail",
                      used),
          "make space for files and finish any upgrade, or delete all but the newest jobs of each machine: "
          "holdfast jobs purge --keep 3");
  }

  /// Different timings are safe, but a fail-over then takes as long as the longest lease.
  void look_at_timing() {
    std::map<std::string, std::vector<std::string>> seen;
    for (const auto& member : members_) {
      if (const auto& timing = member.health.timing; member.error.empty() && timing)
        seen[fmt::format("--heartbeat {}ms --election-timeout {}ms --lease {}ms", timing->heartbeat,
                         timing->election_timeout, timing->lease)]
            .push_back(member.id);
    }
    if (seen.size() < 2)
      return;
    std::vector<std::string> groups;
    for (const auto& [timing, ids] : seen)
      groups.push_back(fmt::format("{} on {}", timing, fmt::join(ids, ", ")));
    add("timing-mixed", severity::warning, "",
        fmt::format("members have different timings: {}", fmt::join(groups, "; ")),
        "set the same three options on all members, and restart them one by one, the active member last");
  }

  /// Whether another finding names why the member lags.
  [[nodiscard]] bool lag_is_explained(const examined_member& member) const {
    const auto& able = member.health.able;
    return able.is_faulty(msg::part::consensus) || able.is_faulty(msg::part::log_writer) ||
           shares_slow_storage(member, members_);
  }

  void look_at_progress(const examined_member& member) {
    if (leader_ == nullptr || member.health.able.is_faulty(msg::part::log_space) || member.health.consensus.disk_full ||
        lag_is_explained(member))
      return;
    // A member that reconnected lately has exited since, if its port now turns connections away.
    const auto link = link_of(*leader_, member.id);
    const bool has_exited = is_broken(link.quality.condition) && (link.trouble.find("refused") != std::string::npos ||
                                                                  link.trouble.find("reset by peer") != std::string::npos);
    for (const auto& row : leader_->health.consensus.progress) {
      const bool runs = (row.reconnects && !has_exited) || (member.error.empty() && !member.second_hand);
      if (row.consensus_id == member.id && row.stalled_ms > 0 && runs)
        add("member-stalled", severity::error, member.id,
            fmt::format(
                "is running but has stored nothing for {} s, so it does not count toward failure tolerance",
                row.stalled_ms / 1000),
            "check its disk and the firewall, and that the MTU is the same on both hosts and every switch "
            "port between them");
    }
  }

  void look_at_lag(const examined_member& member) {
    const auto behind = lag_of(member, leader_);
    if (behind.entries > lag_entries)
      add("follower-behind", severity::error, member.id,
          fmt::format("is {} entries ({} bytes, {:.1f} s) behind the leader", behind.entries, behind.bytes,
                      behind.seconds),
          "check its disk latency and network; it is not a failover candidate until it has caught up");
    else if (behind.entries > 0 && behind.seconds > 2 && !lag_is_explained(member))
      add("follower-behind", severity::warning, member.id,
          fmt::format("has replicated nothing for {:.1f} s and is {} entries behind", behind.seconds,
                      behind.entries),
          "check its network and its daemon's log");
  }

  const std::vector<examined_member>& members_;
  const examined_member* leader_;
  std::uint64_t now_s_;
  std::string active_; ///< ConsensusID, as any member in reach knows it
  bool spare_ = false; ///< one more voter may fail
  std::vector<finding> out_;
};

} // namespace

std::string to_string(severity how) {
  switch (how) {
  case severity::note:
    return "note";
  case severity::warning:
    return "warning";
  case severity::error:
    return "error";
  }
  return "error";
}

std::vector<finding> examine(const std::vector<examined_member>& members, std::uint64_t now_s) {
  auto known = with_digests(members);
  auto found = take_removed(known);
  if (found.empty() || !known.empty())
    std::ranges::move(examination{known, now_s}.run(), std::back_inserter(found));
  return found;
}

std::string name_of(const std::vector<examined_member>& members, const std::string& id) {
  const auto found = std::ranges::find(members, id, &examined_member::id);
  return found == members.end() || found->name.empty() ? id : found->name;
}

rapidjson::Document member_rows(const std::vector<examined_member>& members, std::uint64_t now_s) {
  rapidjson::Document out{rapidjson::kArrayType};
  auto& alloc = out.GetAllocator();
  const auto* leader = leader_of(members);
  for (const auto& member : members) {
    rapidjson::Value row{rapidjson::kObjectType};
    const auto put_text = [&](const char* name, const std::string& content) {
      row.AddMember(rapidjson::Value{name, alloc}, rapidjson::Value{content.c_str(), alloc}, alloc);
    };
    const auto put_number = [&](const char* name, auto content) {
      row.AddMember(rapidjson::Value{name, alloc}, rapidjson::Value{content}, alloc);
    };
    put_text("ConsensusID", member.id);
    put_text("Name", member.name);
    put_text("ApiUrl", member.address);
    put_text("Error", member.error);
    if (member.error.empty()) {
      const auto behind = lag_of(member, leader);
      const auto ends = member.health.certificates.value_or(msg::certificate_dates{}).ends;
      put_text("Version", member.health.program.version);
      put_text("Role", member.health.consensus.role);
      row.AddMember("Active", member.health.consensus.active_id == member.id, alloc);
      row.AddMember("Observer", member.observer, alloc);
      put_number("Term", member.health.consensus.term);
      put_number("LastIndex", member.health.consensus.last_index);
      put_number("LagEntries", behind.entries);
      put_number("LagBytes", behind.bytes);
      put_number("LagSeconds", behind.seconds);
      put_number("CertificateDays", ends > now_s ? static_cast<double>(ends - now_s) / day_s : 0.0);
      put_number("LongestSyncMs", static_cast<double>(log_of(member).longest_sync_us) / 1000);
      put_number("SkewMs", member.skew_ms);
      put_number("AnswerMs", member.answer_ms);
    }
    out.PushBack(row, alloc);
  }
  return out;
}

} // namespace holdfast::findings
