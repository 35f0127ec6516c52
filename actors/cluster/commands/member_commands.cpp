#include "actors/cluster/commands/member_commands.hpp"

#include "actors/cluster/commands/removal_plan.hpp"
#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/operation/stop_checks.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "store/backup_record.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

awaitable<msg::cluster_answer> member_commands::remove(msg::remove_member call) {
  // Fixed by the first view, so that a node that returns meanwhile under the same ConsensusID stays.
  std::optional<removal_target> target;
  const auto asked = runtime::clock::now();
  const auto named = co_await held_.last_name();
  const auto plan = [&](const cluster_view& now) {
    if (const auto* found = find_member_to_remove(now.records, call.who); found != nullptr && !target)
      target = removal_target{*found};
    if (!target)
      return plan_standby_removal(now, call);
    const auto& id = target->record.raft_id;
    if (now.is_active() && std::ranges::count(now.status.replicas, id, &msg::replica::id) > 0) {
      held_.watch(now.store.get(), now.status);
      const auto floor = held_.vote_floor_index();
      auto members = held_.replicas(now.status, std::max(named, floor.value_or(0)));
      target->obstacles = msg::obstacles_to_remove(members, id);
      // A link that broke a moment ago still looks well, and the member may be all that connects the others.
      require_current(members, now.status,
                      std::chrono::duration_cast<std::chrono::milliseconds>(runtime::clock::now() - asked),
                      0);
      const auto unconfirmed = msg::obstacles_to_remove(std::move(members), id);
      const auto quorum = std::ranges::find(unconfirmed, msg::obstacle::kind::quorum, &msg::obstacle::what);
      if (quorum != unconfirmed.end() && target->obstacles.empty())
        target->obstacles.push_back({.text = quorum->text});
      if (!floor && target->obstacles.empty())
        target->obstacles.push_back(
            {.text = "The voting members or the active one changed less than a second ago"});
    }
    return plan_member_removal(now, call, *target);
  };
  const command what{call, plan, "removing " + call.who, command_kind::removal, msg::consistency::local, 35s};
  auto result = co_await runner_.run(what);
  const auto* removed = result.answer.get<msg::removed_member>();
  if (result.changed && removed == nullptr) // the next active member completes it
    co_return refused(outcome::unknown,
                      "The member was removed, but its credentials (roots, token) may not be "
                      "revoked yet: see holdfast ha peers, and repeat the command if it is listed");
  if (result.changed && target)
    msg::log_line("member_removed")
        .with("member", removed->consensus_id)
        .with("address", target->record.consensus_addr)
        .with("warning", removed->warning.value_or(""))
        .info();
  else if (result.changed)
    msg::log_line("standby_removed").with("node", call.who).info();
  co_return std::move(result.answer);
}

awaitable<msg::cluster_answer> member_commands::leave(msg::leave_cluster call) {
  const auto departed = msg::cluster_answer::of(msg::removed_member{known_.state->consensus_id});
  if (!known_.state->consensus_enabled)
    co_return refused(outcome::conflict, config_.name + " is not in a cluster: there is nothing to leave");
  if (known_.members().removed || known_.was_told_removed())
    co_return departed;
  const auto now = co_await runner_.read();
  if (now.status.members.size() == 1)
    co_return refused(outcome::conflict,
                      config_.name + " is the last member: ha dissolve makes it a standalone node");
  msg::cluster_answer out;
  const msg::hand_over_role switchover{.user = call.principal, .why = "it is leaving the cluster"};
  if (now.is_active())
    out = co_await role_.transfer(switchover);
  msg::remove_member removal{known_.state->consensus_id, call.force, call.principal};
  if (out.ok())
    out = co_await remove(std::move(removal));
  if (!out.ok() && known_.members().removed) // the active member may close the connection before it responds
    out = departed;
  if (out.ok())
    msg::log_line("cluster_left")
        .with("principal", call.principal)
        .journal(config_.name + " left the cluster.")
        .info();
  co_return out;
}

awaitable<msg::cluster_answer> member_commands::dissolve(msg::dissolve_cluster call) {
  const auto cluster_name = known_.state->ha_id;
  const auto plan = [&call](const cluster_view& now) { return plan_dissolution(now, call); };
  const command what{msg::unknown_request{}, plan, "dissolving itself", command_kind::settings,
                     msg::consistency::linear};
  auto result = co_await runner_.run(what);
  if (!result.answer.ok())
    co_return std::move(result.answer);
  msg::log_line("cluster_dissolved")
      .with("ha_id", cluster_name)
      .with("principal", call.principal)
      .journal("The cluster " + cluster_name + " was dissolved; " + config_.name + " is standalone.")
      .info();
  const std::function<bool()> standalone = [this] { return !known_.state->consensus_enabled; };
  const bool followed = co_await runtime::wait_until(standalone, 10s);
  if (!followed)
    co_return refused(outcome::unknown, "The cluster is dissolved, and ha-state.json of " + config_.name +
                                            " is updated automatically: see ha state");
  co_return std::move(result.answer);
}

awaitable<msg::cluster_answer> member_commands::set_priorities(msg::manage_priorities call) {
  const auto plan = [&call](const cluster_view& now) { return plan_priorities(now, call); };
  const command what{call, plan, call.priority || call.failback ? "changing priorities" : ""};
  auto result = co_await runner_.run(what);
  co_return std::move(result.answer);
}

awaitable<msg::cluster_answer> member_commands::assign_backups(msg::take_backup_turn call,
                                                               std::string asker) {
  const auto place = config_.place ? config_.place->get() : nullptr;
  if (place && place->paired && place->passive) // it cannot write, so the active node of a pair makes them
    co_return msg::cluster_answer::of(msg::backup_assignment{false, place->active_id});
  // A relayed request names its sender, so it cannot be relayed a second time.
  const auto plan = [&](const cluster_view& now) -> command_step {
    if (!now.is_active() && asker != now.state->consensus_id)
      return refused(outcome::unavailable, "This node is not the active node");
    return plan_backup_turn(now, asker, call.made);
  };
  const command what{call, plan, "", command_kind::settings, msg::consistency::linear, 10s};
  auto result = co_await runner_.run(what);
  if (result.answer.status == outcome::not_found)
    co_return refused(outcome::conflict,
                      "The active member runs version 0.1.0, which makes no backups: upgrade it first");
  if (result.changed && msg::read_backup_record(*result.view.store).member != asker)
    msg::log_line("backup_member_named")
        .with("member", asker)
        .journal(name_of_member(asker, known_, config_) + " makes the backups from now on.")
        .info();
  co_return std::move(result.answer);
}

} // namespace holdfast::cluster
