// ha upgrade, ha restart, ha drain: members go away one at a time while the cluster serves.
// Requirements: VER-05, B-13.
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/commands/names.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "tools/holdfast/upgrade/upgrade_commands.hpp"
#include "tools/holdfast/upgrade/upgrade_space.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <ostream>
#include <set>
#include <utility>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds upgrade_look_limit{3};
constexpr std::chrono::seconds restart_call_limit{30};
constexpr std::chrono::milliseconds between_upgrade_looks{200};
constexpr std::uint64_t first_format_with_limit = 5; ///< of release 0.5.0
constexpr const char* usual_upgrade_wait = "2m";

std::string as_list(const std::vector<std::string>& reasons) {
  std::string out;
  for (const auto& reason : reasons)
    out += "\n  " + reason;
  return out;
}

/// A pair has no automatic failover, so the operator upgrades each of its nodes separately.
document members_to_upgrade(context& c) {
  document peers = c.server().members();
  if (peers.Size() < 2 || !std::all_of(peers.Begin(), peers.End(), [](const value& one) {
        return one.HasMember("ConsensusAddr") && one["ConsensusAddr"] == "";
      }))
    return peers;
  const document own = c.server().get("system/consensus/id");
  for (auto* one = peers.Begin(); one != peers.End();)
    one = text(*one, "ConsensusID") == own.GetString() ? one + 1 : peers.Erase(one);
  return peers;
}

class rolling_upgrade {
public:
  rolling_upgrade(context& c, const std::string& wait)
      : context_(c), patience_(duration_ms(wait)), peers_(members_to_upgrade(c)) {}

  void show() {
    look();
    context_.print(upgrade_rows(members_, plan_));
  }

  void check() {
    show();
    auto reasons = plan_.defects;
    for (const auto& more : {plan_.waits, errors_found(), space_obstacles(), stop_obstacles()})
      reasons.insert(reasons.end(), more.begin(), more.end());
    if (!reasons.empty())
      throw failure{"the upgrade cannot start now:" + as_list(reasons)};
  }

  void roll() {
    await_cluster([this] { return errors_found(); }, "No member was restarted by this run.");
    const bool any = !plan_.order.empty();
    // A member that has been upgraded shows what the others will allow, while the active one still takes all writes.
    while (!plan_.order.empty()) {
      if (const auto obstacles = space_obstacles(); !obstacles.empty())
        throw failure{"the upgrade stopped:" + as_list(obstacles) + "\nRun this command again to resume."};
      restart(plan_.order.front());
    }
    say(any ? "every member runs its installed version" : "every member runs its installed version already");
    const auto is_open = [](const upgrade_member& one) {
      return number(one.health, "Format") < number(one.health, "InstalledFormat");
    };
    if (members_.size() > 1 && !plan_.goes_back && std::ranges::any_of(members_, is_open))
      say("members can still be downgraded; to make the upgrade final, run: holdfast ha upgrade --finish");
  }

private:
  using reasons_source = std::function<std::vector<std::string>()>;

  void say(const std::string& line) {
    *context_.out << printable_lines(line) << std::endl;
    if (context_.config.output.wants_json()) // the result comes minutes later
      context_.prompts() << printable_lines(line) << std::endl;
  }

  void look() {
    members_.clear();
    for (const auto& peer : peers_.GetArray()) {
      auto& member = members_.emplace_back();
      member.id = text(peer, "ConsensusID");
      member.name = name_of_member(peer);
      member.observer = flag(peer, "Observer");
      try {
        member.health = session_with(context_, peer, upgrade_look_limit)->get("system/consensus/health");
        if (text(member.health, "ConsensusID") != member.id)
          throw failure{"another node responds at its address"};
      } catch (const failure& error) {
        member.error = error.what();
        member.health.SetObject();
      }
    }
    plan_ = plan_upgrade(members_, plan_.goes_back, context_.config.force);
  }

  /// Findings of severity error; none with --force, and none when there is nothing to do.
  std::vector<std::string> errors_found() {
    std::vector<std::string> out;
    if (context_.config.force || plan_.order.empty())
      return out;
    for_each_in(doctor_report(context_), "Findings", [&](const value& row) {
      // For a member that has been upgraded, space_obstacles() decides.
      const auto is_pending = [&](std::size_t at) { return members_[at].name == name_of_member(row); };
      if (text(row, "Severity") == "error" && (text(row, "Rule") != "space-low" || std::ranges::any_of(plan_.order, is_pending)))
        out.push_back(fmt::format("{} {}: {}", name_of_member(row), text(row, "What"), text(row, "Remedy")));
    });
    return out;
  }

  /// Why writes would stop after the upgrade; none with --force.
  std::vector<std::string> space_obstacles() {
    std::vector<std::string> out;
    for (std::size_t at = 0; at < members_.size() && !context_.config.force && !plan_.order.empty(); ++at) {
      const auto& member = members_[at];
      const bool is_pending = std::ranges::count(plan_.order, at) > 0;
      const bool gets_limit = is_pending && !member.health.HasMember("Space") &&
                              number(member.health, "InstalledFormat") >= first_format_with_limit;
      const auto forecast = gets_limit ? forecast_space(member, metrics_of(at), local_memory_of(member))
                                       : space_forecast{is_pending ? "" : lack_of_space(member)};
      if (!forecast.obstacle.empty())
        out.push_back(forecast.obstacle);
      if (!forecast.doubt.empty() && doubted_.insert(at).second)
        context_.warnings()(forecast.doubt);
    }
    return out;
  }

  std::string metrics_of(std::size_t at) {
    request what;
    what.path = "/metrics";
    what.one_node = true;
    try {
      return session_with(context_, peers_[static_cast<rapidjson::SizeType>(at)], upgrade_look_limit)->call(what).body;
    } catch (const failure& error) {
      context_.warnings()("the size of the data on " + members_[at].name + " could not be checked: " + error.what());
      return {};
    }
  }

  /// Why the next member would refuse to restart. None with --force, or while the active member runs an earlier release.
  std::vector<std::string> stop_obstacles() {
    if (context_.config.force || plan_.order.empty() || !plan_.waits.empty() || !plan_.defects.empty())
      return {};
    const auto is_active = [](const upgrade_member& one) { return text(one.health, "Active") == one.id; };
    const auto active = std::ranges::find_if(members_, is_active);
    if (active == members_.end())
      return {};
    const auto& next = members_[plan_.order.front()];
    request what;
    what.path = "system/consensus/okToStop";
    what.parameters.emplace_back("node", next.id);
    const auto response =
        session_with(context_, peers_[static_cast<rapidjson::SizeType>(active - members_.begin())], restart_call_limit)->call_any(what);
    std::vector<std::string> out;
    if (response.status != http_status::ok)
      return out;
    const auto verdict = parse_json(response.body, "the response");
    for (const auto& reason : json::array_at(verdict, "Reasons"))
      out.push_back(next.name + " must not be stopped now. " + string_of(reason));
    return out;
  }

  /// Empty if another member than the active one holds log and files.
  std::vector<std::string> failover_obstacles() {
    // A member that is too small makes it false for good, and the error finding has been overridden.
    const auto is_too_small = [](const upgrade_member& one) {
      return std::ranges::any_of(json::array_at(one.health, "Faults"), [](const value& fault) { return text(fault, "Part") == "capacity"; });
    };
    if (std::ranges::count(members_, false, &upgrade_member::observer) < 2 ||
        ((context_.config.force || plan_.order.empty()) && std::ranges::any_of(members_, is_too_small)))
      return {};
    try {
      const auto safe = session_with(context_, peers_[0], upgrade_look_limit)
                            ->send("POST", "system/consensus/failOverSafe", "", {{"waitFor", "1s"}});
      if (safe.IsTrue())
        return {};
      return {"no passive member has caught up yet (failOverSafe)"};
    } catch (const failure& error) {
      return {std::string("failOverSafe could not be checked: ") + error.what()};
    }
  }

  /// Until all members serve and have caught up, and `more` names no reason to wait. Throws when that takes too long, with `advice`.
  void await_cluster(const reasons_source& more, const std::string& advice) {
    const auto deadline = std::chrono::steady_clock::now() + patience_;
    for (bool told = false;; context_.server().pause(between_upgrade_looks)) {
      look();
      if (!plan_.defects.empty())
        throw failure{"the upgrade stopped:" + as_list(plan_.defects) + "\n" + advice};
      auto waits = plan_.waits;
      if (waits.empty())
        waits = failover_obstacles();
      if (waits.empty())
        waits = more();
      if (waits.empty())
        return;
      const auto left = deadline - std::chrono::steady_clock::now();
      if (left.count() < 0)
        throw failure{fmt::format("the upgrade stopped after {} s:{}\n{}", patience_.count() / 1000,
                                  as_list(waits), advice)};
      if (patience_ - left > std::chrono::seconds(5) && !std::exchange(told, true))
        say("waiting: " + waits.front());
    }
  }

  /// What keeps that member from restarting for now; empty: it does restart, or may have begun to.
  std::vector<std::string> ask_to_restart(std::size_t at) {
    request what;
    what.method = "POST";
    what.path = "system/restart";
    what.body = "{}";
    reply answer;
    try {
      answer = session_with(context_, peers_[static_cast<rapidjson::SizeType>(at)], restart_call_limit)
                   ->call_any(what);
    } catch (const failure& lost) { // the next look shows whether it restarts
      return {lost.what()};
    }
    if (answer.status == http_status::conflict || answer.status == http_status::service_unavailable)
      return {error_text(answer)};
    if (http_status::is_error(answer.status))
      throw error_answer{answer};
    return {};
  }

  void restart(std::size_t at) {
    const auto name = members_[at].name;
    const auto before = members_[at].running();
    if (members_[at].is_first_release())
      throw failure{name +
                    " is next, and runs release 0.1.0, which cannot be restarted remotely. Install the new "
                    "package there, run `systemctl restart holdfastd`, then run this command again"};
    say(fmt::format("{}: restarting from {} into {}", name, before, members_[at].installed()));
    const auto began = std::chrono::steady_clock::now();
    auto refusal = ask_to_restart(at);
    const auto restarted = [&]() -> std::vector<std::string> {
      if (std::ranges::find(plan_.order, at) == plan_.order.end())
        return {};
      if (!refusal.empty())
        refusal = ask_to_restart(at);
      return refusal.empty() ? std::vector{name + " still runs the previous version"} : refusal;
    };
    await_cluster(
        restarted,
        fmt::format("No other member was restarted since. Check `journalctl -u holdfastd` on {0}. To roll "
                    "back, install version {1} on {0} and start it. Run this command again to resume.",
                    name, before));
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    say(fmt::format("{}: runs {} and has caught up, after {:.1f} s", name, members_[at].running(),
                    took.count()));
  }

  context& context_;
  std::chrono::milliseconds patience_;
  document peers_;
  std::vector<upgrade_member> members_; ///< in the order of peers_
  upgrade_plan plan_;
  std::set<std::size_t> doubted_; ///< members that a warning has named
};

void add_rolling_upgrade(CLI::App& ha, context& c) {
  auto wait = std::make_shared<std::string>(usual_upgrade_wait);
  auto* upgrade = ha.add_subcommand(
      "upgrade",
      "rolling upgrade: restart the members one at a time into their installed version; resumable");
  auto* check =
      upgrade->add_flag("--check")->description("show the plan and what blocks it; changes nothing");
  auto* finish =
      upgrade->add_flag("--finish")
          ->description("enable the new version's formats; members cannot be downgraded afterwards");
  finish->excludes(check);
  upgrade->add_option("--wait", *wait, "timeout for each member to rejoin; default: 2m");
  upgrade->callback([check, finish, wait, &c] {
    if (*finish)
      c.print(c.server().send("POST", "system/consensus/finishUpgrade", "{}"));
    else if (*check)
      rolling_upgrade(c, *wait).check();
    else
      rolling_upgrade(c, *wait).roll();
  });
}

} // namespace

void add_upgrade_steps(CLI::App& upgrade, context& c) {
  upgrade.add_subcommand("start", "the same as: holdfast ha upgrade")->callback([&c] {
    rolling_upgrade(c, usual_upgrade_wait).roll();
  });
  upgrade
      .add_subcommand("status", "show each member's running and installed version, and which restarts next")
      ->callback([&c] { rolling_upgrade(c, usual_upgrade_wait).show(); });
}

void add_upgrade_commands(CLI::App& ha, context& c) {
  add_rolling_upgrade(ha, c);
  auto member = std::make_shared<std::string>();
  const auto post = [member, &c](const std::string& path, const std::string& body) {
    const document peers = c.server().members();
    remember_member_names(c, peers);
    auto response = session_with(c, member_among(c, peers, *member), restart_call_limit)->send("POST", path, body);
    c.print(response);
    return response;
  };
  auto* restart = ha.add_subcommand("restart", "restart one member gracefully, unless writes would stop");
  restart->add_option("member", *member, "member name or ConsensusID")->type_name("MEMBER")->required();
  restart->callback([post] { post("system/restart", "{}"); });
  auto span = std::make_shared<std::string>("1h");
  auto* drain = ha.add_subcommand(
      "drain", "move the active role off a member and keep it off for a time, as before a reboot");
  drain->add_option("member", *member, "member name or ConsensusID")->type_name("MEMBER")->required();
  drain->add_option("--for", *span, "duration; 0 ends the drain; default: 1h");
  auto until_restart = std::make_shared<bool>(false);
  auto* chosen = drain->add_flag("--until-restart,!--through-restarts", *until_restart,
                                 "whether a restart of the member ends the drain; by default it does not");
  drain->callback([post, span, until_restart, chosen, &c] {
    const auto seconds = (duration_ms(*span) + 999) / 1000;
    const auto response = post("system/drain", fmt::format(R"({{"Seconds":{}{}}})", seconds,
                                                           *until_restart ? R"(,"UntilRestart":true)" : ""));
    if (seconds > 0 && *until_restart && !json::flag_at(response, "UntilRestart"))
      throw failure{"the member is drained, but --until-restart needs Holdfast 0.5.0 there: after its restart, "
                    "end the drain with --for 0"};
    if (seconds > 0 && chosen->count() == 0)
      c.warnings()("a restart does not end the drain; --for 0 does. Give --through-restarts to confirm, or "
                   "--until-restart");
  });
}

} // namespace holdfast::cli
