#include "findings/findings_parts.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t stalling_sync_us = 500'000; ///< the shortest election timeout
constexpr std::uint64_t late_loop_us = 200'000;
constexpr std::uint64_t large_backup = std::uint64_t{4} << 30;
constexpr std::uint64_t plenty_of_room = std::uint64_t{10} << 30;
constexpr std::uint64_t too_many_restarts = 3; ///< in ten minutes

class member_examination {
public:
  member_examination(const examined_member& member, const std::vector<examined_member>& members,
                     std::vector<finding>& out)
      : member_{member}, health_{member.health}, members_{members}, out_{out},
        trends_{health_.trends.value_or(msg::health_trends{})}, slow_storage_{
                                                                    shares_slow_storage(member, members)} {}

  void run() {
    look_at_role();
    look_at_room();
    look_at_disk();
    look_at_loop();
    look_at_actors();
    look_at_trends();
    look_at_faults();
    look_at_errors();
  }

private:
  void add(rule_ref rule, severity how, std::string what, std::string remedy) {
    out_.push_back({rule, how, member_.id, std::move(what), std::move(remedy)});
  }

  /// The command that acts on an actor of this member. A name that others have too would be refused, and the other
  /// node of a pair knows this one by its host name.
  [[nodiscard]] std::string control(const char* verb, const std::string& actor) const {
    const bool unique = !member_.name.empty() && !member_.standby.paired &&
                        util::shell_operand(member_.name) == member_.name &&
                        std::ranges::count(members_, member_.name, &examined_member::name) == 1;
    return fmt::format("holdfast actors {} {} --on {}", verb, actor, unique ? member_.name : member_.id);
  }

  /// Releases that report no duties do not retry either.
  [[nodiscard]] bool retries_itself() const {
    return health_.able.duties.has_value() || health_.is_unresponsive(msg::part::consensus);
  }

  /// What the member cannot do without that actor, as a clause.
  [[nodiscard]] std::string consequence(const std::string& actor) const {
    const auto known = msg::duty_table::find(actor);
    const auto lost =
        msg::all_duties.without(known ? msg::duty_table::remaining({*known}, member_.standby.paired) : msg::all_duties);
    return lost.empty() ? "" : ", so this member cannot " + describe(lost);
  }

  void add_stuck(const std::string& actor, const std::string& how) {
    const bool supervised = retries_itself() && actor != "node" && msg::duty_table::find(actor);
    add("actor-stuck", severity::error, fmt::format("actor {} {}{}", actor, how, consequence(actor)),
        supervised ? "the supervisor restarts it automatically; check the disk and the load of its host"
                   : "check the disk and the load of its host; restart its daemon if this persists");
  }

  void look_at_role() {
    const auto& role = health_.consensus.role;
    if (role == "learner" || health_.joining)
      add("member-joining", severity::note, "is still catching up and has no vote",
          "wait; its log shows the progress. If the cluster is permanently gone, stop its daemon and run: "
          "holdfast ha reset");
    else if (role == "recovering" && health_.copied)
      add("member-recovering", severity::warning,
          "runs on an older copy of its data; it cannot vote until the cluster has verified its log",
          "start all other members; never restore a member, enroll it again");
    else if (role == "recovering")
      add("member-recovering", severity::warning,
          "lost part of its log and is being repaired from the others; it cannot vote yet",
          "wait; if the corruption recurs, replace its disk");
  }

  void look_at_room() {
    constexpr std::uint64_t percent = 100;
    constexpr std::uint64_t warned_at = 95;
    constexpr std::uint64_t hour = 3600;
    const std::string remedy = "free space on the file system of its base root";
    const auto size = health_.consensus.disk_size;
    const auto room = std::min(health_.consensus.disk_free, size);
    const auto used = size == 0 ? 0 : (size - room) * percent / size;
    const auto left_s = trends_.disk_full_in_s;
    if (health_.consensus.disk_full)
      add("disk-full", severity::error, "has no disk space for its log", remedy);
    else if (left_s != 0 && left_s < day_s)
      add("disk-full", severity::warning,
          fmt::format("disk {} % full, full in about {} h", used, std::max<std::uint64_t>(left_s / hour, 1)),
          remedy);
    else if (used >= warned_at && room < plenty_of_room)
      add("disk-full", severity::warning, fmt::format("disk {} % full, {} MiB are left", used, room >> 20U),
          remedy);
    if (const auto bytes = health_.backup_bytes; bytes >= large_backup)
      add("old-backups", severity::note,
          fmt::format("keeps {} MiB of its data from before its enrolment", bytes >> 20U),
          "the data is deleted after 30 days; if you do not need it, delete backup/ in its base root now");
  }

  void look_at_disk() {
    if (slow_storage_ || has_stalled_disk(health_)) // see examine_duties()
      return;
    const std::string remedy = "move the log to a faster or less busy disk";
    const auto lately = health_.consensus.sync_p99_us;
    // A log writer does not respond during a sync, so its silence proves little once syncs are known to be slow.
    const bool explained = lately.value_or(0) >= static_cast<std::uint64_t>(health_.log_response_us) / 2 &&
                           lately.value_or(0) > slow_sync_us && !health_.able.is_faulty(msg::part::log_disk);
    if (!health_.log_responds && !explained && state_of(health_, msg::part::log_writer) == "running")
      add("slow-disk", severity::error, "its log writer does not respond: the disk is hung or very slow",
          "check the disk and the kernel log");
    else if (lately && *lately > slow_sync_us)
      add("slow-disk", severity::warning, fmt::format("syncs of its log take up to {} ms", *lately / 1000),
          remedy);
    else if (!lately && health_.log && health_.log->longest_sync_us > stalling_sync_us)
      add("slow-disk", severity::warning,
          fmt::format("its slowest sync took {} ms since the start", health_.log->longest_sync_us / 1000),
          remedy);
  }

  void look_at_loop() {
    if (const auto late = health_.consensus.loop_late_us; late > late_loop_us)
      add("loop-late", severity::warning, fmt::format("its event loop runs {} ms late", late / 1000),
          "check the load and the CPU limits of its host; `holdfast console actors` shows which actor is "
          "busy");
  }

  void look_at_actors() {
    for (const auto& row : health_.actors) {
      const auto& name = row.name;
      const auto& state = row.state;
      const auto& why = row.last_error;
      if (state == "failed" && (name == "replay" || name == "log_writer"))
        continue; // they fail together with `consensus`
      if (state == "failed")
        add("actor-failed", severity::error,
            fmt::format("actor {} has failed{}: {}", name, consequence(name), why),
            (retries_itself()
                 ? "the supervisor retries automatically; fix the cause shown in its log. To retry now: "
                 : "fix the cause shown in its log, then run: ") +
                control("revive", name));
      else if (state == "suspended")
        add("actor-suspended", severity::warning,
            fmt::format("actor {} is suspended{}", name, consequence(name)),
            "it resumes automatically within a minute; to resume it now: " + control("resume", name));
      // An actor is killed together with others of its group, by a join, or by hand. The one that failed
      // first has another reason.
      else if (row.restarts > 0 && !row.was_killed() && !name.starts_with("peer:"))
        add("actor-restarted", severity::note,
            fmt::format("actor {} was restarted ({} times: {})", name, row.restarts, why),
            "no action needed; report it if it recurs");
    }
  }

  void look_at_trends() {
    for (const auto& row : trends_.actors) {
      const auto& name = row.name;
      if (name == "log_writer" && (!health_.log_responds || slow_storage_))
        continue; // the disk is the finding
      if (const auto stuck = row.stuck_s; stuck > 0)
        add_stuck(name, fmt::format("has handled none of its {} messages for {} s", row.mailbox, stuck));
      else if (row.growing)
        add("mailbox-growing", severity::warning,
            fmt::format("actor {} is overloaded: {} messages are queued", name, row.mailbox),
            "`holdfast console actors` shows what they are; take load off this member");
      if (const auto restarts = row.restarts; restarts >= too_many_restarts)
        add("restart-loop", severity::warning,
            fmt::format("actor {} was restarted {} times in ten minutes", name, restarts),
            "`holdfast journal` shows why it exited");
    }
    if (const auto crashes = health_.consensus.crashes; crashes >= too_many_restarts)
      add("restart-loop", severity::warning,
          fmt::format("its daemon exited {} times in ten minutes, so it is not eligible for the active role",
                      crashes),
          "`holdfast journal` shows why it exited");
  }

  /// The supervisor's verdict, for when the trends are not current.
  void look_at_faults() {
    for (const auto& fault : health_.able.faults) {
      const auto known = msg::duty_table::find(fault.part);
      if (!known || !msg::duty_table::row(*known).is_actor || fault.rule != "R2" ||
          state_of(health_, *known) != "running")
        continue;
      const bool in_trends = std::ranges::any_of(
          trends_.actors, [&fault](const auto& row) { return row.name == fault.part && row.stuck_s > 0; });
      if (!in_trends && *known != msg::part::log_writer)
        add_stuck(fault.part, "is not processing messages");
    }
  }

  void look_at_errors() {
    // The other rules have findings of their own.
    const auto& illness = health_.consensus.illness;
    if ((illness == "R3" && !has_actor_finding(health_, msg::part::node)) || illness == "R11" ||
        (illness == "R7" && health_.vip.trouble.empty() && !has_actor_finding(health_, msg::part::vip)))
      add("member-unhealthy", severity::error,
          "is unhealthy (rule " + illness + "): " + health_.consensus.illness_reason,
          "fix the cause; meanwhile the active role prefers a healthy member");
    for (const auto& row : health_.errors) {
      const auto& event = row.event;
      const auto& reason = row.reason;
      const auto& advice = row.advice;
      if (event.starts_with("file") && health_.files && !health_.files->root_trouble.empty())
        continue; // the file root is the finding
      if ((event == "actor_stuck" || event == "actor_failed") && retries_itself())
        continue; // the faults name the actor, and end when it recovers
      if (event.starts_with("key_quota_") || event.starts_with("etcd_quota_"))
        continue; // a finding of the whole cluster
      if (event.starts_with("backup_timer_") || event.starts_with("backup_job_"))
        continue; // see examine_backups()
      if (event == "snapshot_failed" && health_.able.is_faulty(msg::part::capacity))
        continue; // see examine_space()
      if (event == "clock_skew")
        continue; // see examine_clocks()
      if (event == "daemon_crashed")
        add("daemon-crashed", severity::warning, "its daemon crashed: " + reason,
            advice.empty() ? "`holdfast journal` shows the crash; report it" : advice);
      else if (event == "health_check_failing")
        add("health-check-fails", severity::error, "fails its health check: " + reason,
            "repair the service that the check tests; the active role moves to a member that passes");
      else if (event == "api_unreachable")
        add("api-unreachable", severity::error, reason,
            "check the firewall of its host and its --listen option");
      else if (event == "listener_failed" || event == "vip_listen_failed")
        add("listener-failed", severity::error, reason,
            "stop the other program that uses this port, or allow the port in the firewall of its host; it retries automatically");
      else if (event == "formation_waiting")
        add("cluster-not-formed", severity::error, "is not in its cluster yet", reason);
      else if (event == "cluster_awaits_peers")
        add("cluster-not-formed", severity::error, "takes no writes: " + reason,
            "start or repair the other hosts; if they will never come, take them off RS_HA_PEERS and restart");
      else if (event == "peer_not_member")
        add("peer-not-member", severity::warning, "reports that " + reason, advice);
      else if (event == "second_cluster")
        add("second-cluster", severity::error, "reports that " + reason, advice);
      else if (event == "settings_differ")
        add("settings-differ", severity::warning, "reports that " + reason, advice);
      else if (event == "shared_secret_unusable")
        add("shared-secret-unusable", severity::warning, "cannot admit hosts of RS_HA_PEERS", reason);
      else if (event == "admin_password_is_comment")
        add("default-password", severity::warning, "reports that ANYONE CAN LOG IN AS SUPERUSER: " + reason,
            "change it now: holdfast users password rocketskates");
      else if (event == "address_script_missing")
        add("address-script-missing", severity::error, reason, address_script_remedy);
      else if (event == "files_not_shown")
        add("files-not-placed", severity::error, "its file tree is out of date: " + reason,
            "check space and permissions below its file root; it retries automatically");
      else if (event == "log_space")
        add("disk-full", severity::error, reason, "free space on the file system of its base root");
      else
        add("error-persists", severity::error, "reports " + event + (reason.empty() ? "" : ": " + reason),
            advice.empty() ? "look for " + event + " in its log and fix the cause" : advice);
    }
  }

  const examined_member& member_;
  const msg::member_health& health_;
  const std::vector<examined_member>& members_;
  std::vector<finding>& out_;
  const msg::health_trends trends_;
  const bool slow_storage_;
};

} // namespace

void examine_member(const examined_member& member, const std::vector<examined_member>& members,
                    std::vector<finding>& out) {
  member_examination{member, members, out}.run();
}

} // namespace holdfast::findings
