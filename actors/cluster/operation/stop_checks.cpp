#include "actors/cluster/operation/stop_checks.hpp"

#include "actors/cluster/operation/plantable.hpp"
#include "actors/cluster/operation/turn_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

/// For a report of files to pass from one member's look to another's.
constexpr auto catch_up_time = 2s;
/// A member reports a silent peer once that peer's digest is two seconds old.
constexpr auto link_report_time = 2300ms;
constexpr auto relay_margin = 400ms;

/// A majority that depends on such a link loses its leader again and again.
void discount_lossy_links(std::vector<msg::replica>& members, const msg::consensus_status& leader) {
  constexpr unsigned heavy_loss_percent = 10;
  for (const auto& from : leader.view) {
    const auto sender = std::ranges::find(members, from.id, &msg::replica::id);
    for (std::size_t to = 0; sender != members.end() && to < members.size(); ++to) {
      const auto link = from.link_to(members[to].id);
      if (link.condition == msg::link_condition::lossy && link.loss_percent >= heavy_loss_percent)
        sender->unheard |= std::uint64_t{1} << to;
    }
  }
}

bool has_safe_successor(std::vector<msg::replica> members, const msg::consensus_status& leader) {
  // A member that keeps reconnecting looks present to an operator, although it stores nothing.
  for (const auto& row : leader.progress) {
    if (const auto one = std::ranges::find(members, row.id, &msg::replica::id); one != members.end())
      one->responds = one->responds || row.reconnects || one->lacks_space;
  }
  const auto successors = msg::safe_successors(members, leader.node_id);
  require_current(members, leader, 1s, leader.last_index);
  return std::ranges::any_of(members, [&successors](const msg::replica& one) {
    return one.stores && std::ranges::count(successors, one.id) > 0;
  });
}

} // namespace

void require_current(std::vector<msg::replica>& members, const msg::consensus_status& leader,
                     std::chrono::milliseconds silence, std::uint64_t index) {
  for (auto& one : members) {
    if (one.id == leader.node_id)
      continue;
    const auto row = std::ranges::find(leader.progress, one.id, &msg::member_progress::id);
    one.responds = one.responds && row != leader.progress.end() && row->silent_ms < silence.count();
    one.stores = one.stores && one.responds && row->match >= index && !row->snapshot;
  }
}

awaitable<std::vector<std::string>> stop_checks::reasons_against(std::string raft_id, bool destroy) {
  const auto asked = runtime::clock::now();
  const auto view = co_await node_.view(msg::consistency::linear);
  if (!view)
    co_return std::vector<std::string>(1, "The active member cannot confirm that it has a quorum");
  const auto last = read_restart_record(*view);
  const auto restarting = still_restarts(last, known_.records(), static_cast<std::uint64_t>(msg::wall_ms()))
                              ? known_.records().members.at(last.member).raft_id
                              : std::string();
  const auto named = co_await held_.last_name();
  // Under load something is always on its way, so the others need only what was committed at the start.
  for (std::uint64_t index = 0;;) {
    // Only a response since the question counts: a process that ended a moment ago was heard lately, and has everything.
    const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(runtime::clock::now() - asked);
    const auto raw = co_await node_.status();
    index = index == 0 ? raw.commit_index : index;
    auto members = held_.replicas(raw, named);
    require_current(members, raw, since, index);
    discount_lossy_links(members, raw);
    std::vector<std::string> out;
    if (!raw.holds_activation() || members.empty()) {
      out.emplace_back("The active member is changing");
    } else if (raw.joint || known_.members().index > raw.commit_index) {
      out.emplace_back("The membership is changing");
    } else if (heeds_obstacles()) {
      for (auto& one : members) {
        if (one.id == restarting && one.id != raft_id && !known_.speaks_first_protocol(one.id))
          one.responds = one.stores = false;
      }
      for (auto& one :
           (destroy ? msg::obstacles_to_destroy : msg::obstacles_to_stop)(std::move(members), raft_id))
        out.push_back(std::move(one.text));
    }
    // The links of this member have just been proved. Without it, the answer rests on the links between the others.
    const auto own = std::ranges::find(raw.replicas, raw.node_id, &msg::replica::id);
    const bool stays_active =
        raft_id != raw.node_id && own != raw.replicas.end() && own->eligible && own->stores;
    if (known_.closed)
      co_return std::vector<std::string>(1, "The active member is stopping");
    if (out.empty() ? stays_active || since > link_report_time
                    : since > catch_up_time + config_.limits.heartbeat_interval)
      co_return out;
    co_await runtime::sleep_for(20ms);
  }
}

awaitable<std::vector<std::string>> stop_checks::ask_active(msg::check_stop call) {
  const auto told = co_await others_.relay(std::move(call));
  if (const auto* verdict = told.get<msg::stop_verdict>())
    co_return verdict->reasons;
  if (told.status == outcome::not_found)
    co_return std::vector<std::string>(1, "The active member runs a release before 0.6.0, which cannot tell: "
                                          "upgrade it, or move the role with holdfast ha transfer");
  co_return std::vector<std::string>(1, "No active member responds to " + config_.name +
                                            ": see holdfast status");
}

awaitable<msg::cluster_answer> stop_checks::check(msg::check_stop call) {
  msg::stop_verdict out{call.member, name_of_member(call.member, known_, config_)};
  const auto raw = co_await node_.status_for_command();
  const auto record = known_.records().members.find(call.member);
  if (!raw.holds_activation())
    out.reasons = co_await ask_active(call);
  else if (record == known_.records().members.end())
    out.reasons.push_back(out.name + " is not a member of the cluster");
  else
    out.reasons = co_await reasons_against(record->second.raft_id, call.destroy);
  out.ok = out.reasons.empty();
  co_return msg::cluster_answer::of(std::move(out));
}

awaitable<msg::cluster_answer> stop_checks::fail_over_safe(std::chrono::milliseconds wait) {
  const auto deadline = runtime::clock::now() + wait;
  bool safe = false;
  auto raw = co_await node_.status();
  if (!raw.holds_activation() && !raw.active_id.empty()) {
    // STA-10: an active member that does not respond is no reason to keep anybody waiting.
    const msg::is_fail_over_safe call{wait};
    const auto told = co_await others_.relay(call, wait + relay_margin);
    co_return told.ok() ? told : msg::cluster_answer::of(false);
  }
  std::uint64_t named = 0;
  if (!raw.active_id.empty())
    named = co_await held_.last_name();
  while (!raw.active_id.empty() && !known_.closed) {
    safe = has_safe_successor(held_.replicas(raw, named), raw);
    if (safe || runtime::clock::now() >= deadline)
      break;
    co_await runtime::sleep_for(20ms);
    raw = co_await node_.status();
  }
  co_return msg::cluster_answer::of(safe);
}

} // namespace holdfast::cluster
