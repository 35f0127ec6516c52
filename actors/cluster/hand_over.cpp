// Requirements: STA-07, STA-08, STA-09, STA-10, OBS-08.
#include "actors/cluster/hand_over.hpp"

#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::uint64_t transfer_limit_ms = 2000;
/// Before it begins the virtual address goes, which an operator's script may take 10 s for.
constexpr auto transfer_wait = 15s;
/// The same for a member that passes the question on.
constexpr auto transfer_relay_wait = 20s;

/// Added to each wait while syncs stall, because an election and an activation take several of them.
std::chrono::seconds slow_disk_allowance(const msg::consensus_status& status) {
  const auto stalls = [](const msg::heard_digest& other) { return other.digest.shows(4); };
  return status.own.shows(4) || std::ranges::any_of(status.digests, stalls) ? 25s : 0s;
}

/// The successor may lose its election to a third member. Releases before 0.4.0 report that as a success.
msg::cluster_answer require_successor(msg::cluster_answer response, const std::string& wanted) {
  const auto* active = response.get<std::string>();
  if (active == nullptr || wanted.empty() || *active == wanted)
    return response;
  return refused(outcome::conflict, "Leadership was not transferred to " + wanted + ": " + *active +
                                        " became active instead: see holdfast status, then repeat the command");
}

} // namespace

awaitable<msg::cluster_answer> hand_over::choose_successor(raft::node_id target) {
  // A member that has just connected cannot take over for an election timeout.
  const auto deadline = runtime::clock::now() + 2s + config_.limits.election_timeout_max;
  while (!known_.closed && runtime::clock::now() < deadline) {
    const auto status = co_await node_.status();
    for (const auto& id : status.successors) {
      if (!target.is_nil() && id != to_string(target))
        continue;
      co_return msg::cluster_answer::of(known_.to_consensus_id(id));
    }
    co_await runtime::sleep_for(20ms);
  }
  co_return refused(outcome::conflict,
                    std::string("Leadership was not transferred: ") +
                        (target.is_nil() ? "every other" : "that") +
                        " member is unreachable, behind, drained or unhealthy; see holdfast status");
}

awaitable<msg::cluster_answer> hand_over::transfer(msg::hand_over_role call) {
  const auto& to = call.to;
  const bool dry_run = call.dry_run;
  const auto raw = co_await node_.status_for_command();
  if (!known_.state->consensus_enabled)
    co_return refused(outcome::conflict,
                      "This node is not in a cluster: there is no member to transfer the role to");
  if (dry_run && !raw.holds_activation())
    co_return refused(outcome::conflict, "The active role is moving already: see holdfast ha active");
  const auto allowance = slow_disk_allowance(raw);
  if (!raw.holds_activation())
    co_return require_successor(co_await others_.relay(call, transfer_relay_wait + 2 * allowance), to);
  const auto could_follow = [&raw](const auto& one) {
    return !one.second.observer && one.second.raft_id != raw.node_id;
  };
  if (to.empty() && std::ranges::none_of(known_.records().members, could_follow)) // API-32
    co_return refused(outcome::conflict,
                      "Leadership was not transferred: there is no other member that could become active");
  raft::node_id target;
  if (!to.empty()) {
    const auto found = known_.records().members.find(to);
    if (found == known_.records().members.end())
      co_return refused(outcome::not_found, "No such member: " + to + "; ha peers lists them by ConsensusID");
    if (found->second.observer)
      co_return refused(outcome::conflict, to + " is an observer and can never be active");
    if (found->second.raft_id == raw.node_id) {
      co_return msg::cluster_answer::of(known_.state->consensus_id);
    }
    target = raft::parse_node_id(found->second.raft_id).value_or(raft::node_id{});
  }
  if (dry_run)
    co_return co_await choose_successor(target);
  const auto user = call.user.value_or("");
  const auto reason = call.why.value_or("");
  const auto done = co_await config_.ask->ask(config_.consensus, transfer_wait + allowance,
                                              msg::transfer_atom::value, target, transfer_limit_ms, user, reason);
  const auto why = done ? done.value->reason : done.error;
  const bool surely_not = done ? !done.value->unknown : done.status == runtime::ask_status::dead;
  if (!done && surely_not)
    co_return refused(outcome::unavailable,
                      "Leadership was not transferred: " + why + ": try again in a moment");
  if (!surely_not && !(done && done.value->done))
    co_return refused(outcome::unknown, "It is not known whether leadership was transferred: " + why +
                                            ": see which node is active (ha active) before you repeat it");
  if (!done.value->done)
    co_return refused(outcome::conflict, "Leadership was not transferred: " + why);
  const auto activation_wait = 3s + allowance;
  const auto deadline = runtime::clock::now() + activation_wait;
  auto after = co_await node_.status();
  while (runtime::clock::now() < deadline && !known_.closed &&
         (after.active_id.empty() || after.holds_activation())) {
    co_await runtime::sleep_for(5ms);
    after = co_await node_.status();
  }
  if (after.active_id.empty())
    co_return refused(outcome::unknown, "Leadership was transferred, but no node became active within " +
                                            std::to_string(activation_wait.count()) +
                                            " s: see ha active and ha doctor");
  if (after.holds_activation())
    co_return refused(outcome::conflict, "Leadership was not transferred: the successor did not take over, and " +
                                             config_.name + " is active again: see holdfast status, then repeat the command");
  co_return require_successor(msg::cluster_answer::of(known_.to_consensus_id(after.active_id)), to);
}

awaitable<msg::cluster_answer> hand_over::take_role(std::string user) {
  return transfer({.to = known_.state->consensus_id, .user = std::move(user)});
}

} // namespace holdfast::cluster
