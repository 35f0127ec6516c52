#include "findings/findings_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::findings {

namespace {

constexpr std::uint64_t stalling_sync_us = 500'000; ///< the shortest election timeout: the role moves at that
constexpr std::uint64_t slow_sync_us = 100'000;
constexpr std::uint64_t late_loop_us = 200'000;
constexpr std::uint64_t large_backup = std::uint64_t{4} << 30;
constexpr std::uint64_t plenty_of_room = std::uint64_t{10} << 30;
constexpr std::uint64_t too_many_restarts = 3; ///< in ten minutes
constexpr std::int64_t skew_warning_ms = 10'000;
constexpr std::int64_t skew_error_ms = 10 * 60 * 1000; ///< a join ticket lives no longer

class member_examination {
public:
  member_examination(const examined_member& member, const std::vector<examined_member>& members,
                     std::vector<finding>& out)
      : member_{member}, health_{member.health}, members_{members}, out_{out} {
    if (const auto* found = object_in(health_, "Trends"))
      trends_ = found;
  }

  void run() {
    look_at_role();
    look_at_room();
    look_at_speed();
    look_at_clock();
    look_at_actors();
    look_at_trends();
    look_at_links();
    look_at_errors();
  }

private:
  void add(rule_ref rule, severity how, std::string what, std::string remedy) {
    out_.push_back({rule, how, member_.id, std::move(what), std::move(remedy)});
  }

  /// The command that acts on an actor of this member. A name that others have too would be refused.
  [[nodiscard]] std::string control(const char* verb, const std::string& actor) const {
    const bool unique = !member_.name.empty() &&
                        member_.name.find_first_of(" '\"\\$`;&|<>()*?") == std::string::npos &&
                        std::ranges::count(members_, member_.name, &examined_member::name) == 1;
    return fmt::format("holdfast actors {} {} --on {}", verb, actor, unique ? member_.name : member_.id);
  }

  void look_at_role() {
    const auto role = text(health_, "Role");
    if (role == "learner" || flag(health_, "Joining"))
      add("member-joining", severity::note, "is still catching up and has no vote",
          "wait; its log shows the progress");
    else if (role == "recovering" && flag(health_, "Copied"))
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
    const auto size = number(health_, "DiskSize");
    const auto room = std::min(number(health_, "DiskFree"), size);
    const auto used = size == 0 ? 0 : (size - room) * percent / size;
    const auto left_s = number(*trends_, "DiskFullInS");
    if (flag(health_, "DiskFull"))
      add("disk-full", severity::error, "has no disk space for its log", remedy);
    else if (left_s != 0 && left_s < day_s)
      add("disk-full", severity::warning,
          fmt::format("disk {} % full, full in about {} h", used, std::max<std::uint64_t>(left_s / hour, 1)),
          remedy);
    else if (used >= warned_at && room < plenty_of_room)
      add("disk-full", severity::warning, fmt::format("disk {} % full, {} MiB are left", used, room >> 20U),
          remedy);
    if (const auto bytes = number(health_, "BackupBytes"); bytes >= large_backup)
      add("old-backups", severity::note,
          fmt::format("keeps {} MiB of its data from before its enrolment", bytes >> 20U),
          "the data is deleted after 30 days; if you do not need it, delete backup/ in its base root now");
  }

  void look_at_speed() {
    const std::string remedy = "move the log to a faster or less busy disk; a sync longer than the election "
                               "timeout causes a failover";
    const bool tells_lately =
        whole(health_, "SyncP99Us") >= 0; // members of 0.1.0 tell the slowest sync alone
    if (!flag(health_, "LogAnswers"))
      add("slow-disk", severity::error, "its log writer does not respond: the disk is hung or very slow",
          "check the disk and the kernel log; the active role moves automatically");
    else if (const auto lately = number(health_, "SyncP99Us"); lately > slow_sync_us)
      add("slow-disk", severity::warning, fmt::format("syncs of its log take up to {} ms", lately / 1000),
          remedy);
    else if (const auto longest = number(health_, "LongestSyncUs");
             !tells_lately && longest > stalling_sync_us)
      add("slow-disk", severity::warning,
          fmt::format("its slowest sync took {} ms since the start", longest / 1000), remedy);
    if (const auto late = number(health_, "LoopLateUs"); late > late_loop_us)
      add("loop-late", severity::warning, fmt::format("its event loop runs {} ms late", late / 1000),
          "check the load and the CPU limits of its host; `holdfast console actors` shows which actor is "
          "busy");
  }

  void look_at_clock() {
    // Half the time of the call is uncertain in this measurement.
    const auto off = std::max<std::int64_t>(0, std::abs(member_.skew_ms) - member_.answer_ms / 2);
    const bool own_view = std::ranges::any_of(members_, &examined_member::second_hand);
    if (off > skew_warning_ms)
      add("clock-skew", off > skew_error_ms ? severity::error : severity::warning,
          fmt::format("its clock is {:.1f} s {} {}", static_cast<double>(off) / 1000,
                      member_.skew_ms > 0 ? "ahead of" : "behind",
                      own_view ? "the other members'" : "the clock here"),
          "set up time synchronisation (NTP) on all hosts; a member that is a day off is refused");
  }

  void look_at_actors() {
    for_each_in(health_, "Actors", [&](const value& row) {
      const auto name = text(row, "Name");
      const auto state = text(row, "State");
      const auto why = text(row, "LastError");
      if (state == "failed")
        add("actor-failed", severity::error, fmt::format("actor {} has failed: {}", name, why),
            "fix the cause shown in its log, then run: " + control("revive", name));
      else if (state == "suspended")
        add("actor-suspended", severity::warning, fmt::format("actor {} is suspended", name),
            "it resumes automatically within a minute; to resume it now: " + control("resume", name));
      // An actor is killed together with others of its group, by a join, or by hand. The one that failed
      // first has another reason.
      else if (number(row, "Restarts") > 0 && why.find("kill") == std::string::npos &&
               !name.starts_with("peer:"))
        add("actor-restarted", severity::note,
            fmt::format("actor {} was restarted ({} times: {})", name, number(row, "Restarts"), why),
            "no action needed; report it if it recurs");
    });
  }

  void look_at_trends() {
    for_each_in(*trends_, "Actors", [&](const value& row) {
      const auto name = text(row, "Name");
      if (name == "log_writer" && !flag(health_, "LogAnswers"))
        return; // the disk is the finding
      if (const auto stuck = number(row, "StuckS"); stuck > 0)
        add("actor-stuck", severity::error,
            fmt::format("actor {} has handled none of its {} messages for {} s", name, number(row, "Mailbox"),
                        stuck),
            "check the disk and the load of its host; restart its daemon if this persists");
      else if (flag(row, "Growing"))
        add("mailbox-growing", severity::warning,
            fmt::format("actor {} is overloaded: {} messages are queued", name, number(row, "Mailbox")),
            "`holdfast console actors` shows what they are; take load off this member");
      if (const auto restarts = number(row, "Restarts"); restarts >= too_many_restarts)
        add("restart-loop", severity::warning,
            fmt::format("actor {} was restarted {} times in ten minutes", name, restarts),
            "`holdfast journal` shows why it exited");
    });
    if (const auto crashes = number(health_, "Crashes"); crashes >= too_many_restarts)
      add("restart-loop", severity::warning,
          fmt::format("its daemon exited {} times in ten minutes, so it is not eligible for the active role",
                      crashes),
          "`holdfast journal` shows why it exited");
  }

  void look_at_errors() {
    // The other rules have findings of their own.
    const auto illness = text(health_, "Illness");
    const auto* vip = object_in(health_, "Vip");
    if (illness == "R3" || illness == "R11" ||
        (illness == "R7" && vip != nullptr && text(*vip, "Trouble").empty()))
      add("member-unhealthy", severity::error,
          "is unhealthy (rule " + illness + "): " + text(health_, "IllnessReason"),
          "fix the cause; meanwhile the active role prefers a healthy member");
    for_each_in(health_, "Errors", [this](const value& row) {
      const auto event = text(row, "Event");
      const auto reason = text(row, "Reason");
      const auto advice = text(row, "Advice");
      if (event == "health_check_failing")
        add("health-check-fails", severity::error, "fails its health check: " + reason,
            "repair the service that the check tests; the active role moves to a member that passes");
      else if (event == "api_unreachable")
        add("api-unreachable", severity::error, reason,
            "check the firewall of its host and its --listen option");
      else if (event == "files_not_shown")
        add("files-not-placed", severity::error, "its file tree is out of date: " + reason,
            "check space and permissions below its file root; it retries automatically");
      else if (event == "log_space")
        add("disk-full", severity::error, reason, "free space on the file system of its base root");
      else
        add("error-persists", severity::error, "reports " + event + (reason.empty() ? "" : ": " + reason),
            advice.empty() ? "look for " + event + " in its log and fix the cause" : advice);
    });
  }

  void look_at_links() {
    for_each_in(health_, "Links", [&](const value& row) {
      const auto other = std::ranges::find(members_, text(row, "ConsensusID"), &examined_member::id);
      const bool away = other != members_.end() && !other->error.empty(); // which is a finding already
      if (!flag(row, "Up") && !away)
        add("link-down", severity::warning,
            "has no link to member " + text(row, "ConsensusID") + ": " + text(row, "Trouble"),
            "check that the consensus addresses reach one another both ways");
    });
  }

  const examined_member& member_;
  const value& health_;
  const value nothing_{rapidjson::kObjectType};
  const value* trends_ = &nothing_;
  const std::vector<examined_member>& members_;
  std::vector<finding>& out_;
};

} // namespace

void examine_member(const examined_member& member, const std::vector<examined_member>& members,
                    std::vector<finding>& out) {
  member_examination{member, members, out}.run();
}

} // namespace holdfast::findings
