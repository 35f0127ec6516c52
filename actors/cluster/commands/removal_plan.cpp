#include "actors/cluster/commands/removal_plan.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/trust_view.hpp"
#include "crypto/trust_roots.hpp"
#include "store/fault_tolerance.hpp"
#include "store/standby_records.hpp"
#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

using msg::outcome;
using namespace std::chrono_literals;

namespace {

msg::cluster_answer refuse_active_removal() {
  return refused(outcome::conflict, "This is the active node and cannot be removed; fail over to another "
                                    "member first (ha transfer)");
}

bool has_obstacle(const removal_target& target, msg::obstacle::kind what) {
  return std::ranges::count(target.obstacles, what, &msg::obstacle::what) > 0;
}

/// Reports of files and of faults take a moment to arrive, so only a missing quorum is refused at once.
command_step refuse_removal(const removal_target& target) {
  std::string text =
      (target.record.name.empty() ? target.record.consensus_id : target.record.name) + " was not removed. ";
  for (const auto& one : target.obstacles)
    text += one.text + ". ";
  if (has_obstacle(target, msg::obstacle::kind::quorum))
    return refused(outcome::conflict, text + "Bring the others back, or remove the lost members first "
                                             "(?force=true only if they never come back)");
  return step::wait{
      refused(outcome::conflict, text + "Wait until that has changed (holdfast status, holdfast files "
                                        "status), or accept it with --force (?force=true in the API)"),
      3s};
}

} // namespace

std::string removal_mark(const std::string& consensus_id) {
  return "removed " + consensus_id;
}

msg::transaction revoke_node(const cluster_view& now, const std::string& consensus_id,
                             std::string principal) {
  const std::string prefix(msg::cluster_prefix);
  const auto standby = std::string(msg::standby_keys) + consensus_id; // its key opens the whole log
  msg::transaction tx;
  tx.principal = std::move(principal);
  for (const auto& key : {msg::member_key(consensus_id), standby}) {
    tx.preconditions.push_back(unchanged_since(*now.store, prefix, key));
    if (now.store->get(prefix, key))
      tx.mutations.push_back({prefix, key, std::nullopt});
  }
  if (now.records.roots.empty())
    return tx;
  // It keeps the keys of the roots. From now on these vouch only for members with a known key, until they are replaced.
  const auto roots = net::to_certificates(now.records.roots);
  auto trust = now.records.trust;
  trust.drop = trust.drop && std::ranges::any_of(roots, [&trust](const net::certificate& root) {
                 return root.info().root_number < trust.cut_below; // they are still to go
               });
  trust.cut_below = net::rank_of(roots).newest + 1;
  trust.why = removal_mark(consensus_id);
  trust.by = tx.principal;
  trust.time_ms = now.now_ms;
  tx.mutations.push_back({prefix, std::string(msg::trust_key), to_json(trust)});
  // A removed member gets no more entries, but the stream of a standby may still bring it this one.
  std::optional<std::string> token;
  if (const auto next = token_after_removal(now.records); next && !now.store->get(prefix, standby))
    token = to_json(*next);
  tx.mutations.push_back({std::string(msg::cluster_secrets_prefix), std::string(msg::token_key), token});
  return tx;
}

const msg::member_record* find_member_to_remove(const msg::cluster_facts& records, const std::string& who) {
  for (const auto& [id, record] : records.members) {
    if (id == who || net::same_address(record.consensus_addr, who))
      return &record;
  }
  return nullptr;
}

command_step plan_member_removal(const cluster_view& now, const msg::remove_member& call,
                                 const removal_target& target) {
  const auto& record = target.record;
  const auto id = raft::parse_node_id(record.raft_id).value_or(raft::node_id{});
  const auto member = std::ranges::find(now.members.members, id, &msg::member_info::id);
  const bool is_member = member != now.members.members.end();
  if (!is_member && now.store && now.records.by_raft_id(record.raft_id) == nullptr) {
    auto warning = msg::size_warning(now.members.members.size());
    if (call.force && has_obstacle(target, msg::obstacle::kind::files))
      warning += std::string(warning.empty() ? "" : "; ") +
                 "files stored only on the removed member are lost: holdfast files status lists them";
    return msg::cluster_answer::of(msg::removed_member{record.consensus_id, record.consensus_addr, warning});
  }
  if (record.raft_id == now.status.active_id)
    return refuse_active_removal();
  if (!now.is_active())
    return step::relay{};
  if (!is_member)
    return step::commit{revoke_node(now, record.consensus_id, call.principal)};
  if (now.members_are_changing())
    return step::wait{
        refused(outcome::conflict, "The membership is changing right now: try again in a moment"), 8s};
  if (!call.force && !target.obstacles.empty())
    return refuse_removal(target);
  raft::membership_change change;
  change.kind = raft::change_kind::remove;
  change.id = id;
  change.force = call.force;
  return change;
}

command_step plan_standby_removal(const cluster_view& now, const msg::remove_member& call) {
  for (const auto& [id, record] : now.records.members) {
    if (!call.who.empty() && (record.drp_id == call.who || record.name == call.who))
      return refused(outcome::not_found, call.who + " is the id of the server whose ConsensusID is " + id +
                                             ": remove takes the ConsensusID");
  }
  if (call.who == now.state->consensus_id)
    return refuse_active_removal();
  if (!now.is_active() && now.records.has_standbys && !now.state->consensus_enabled)
    return refused(outcome::conflict,
                   "This node is a standby: run the command on the active node of the pair");
  if (!now.is_active() && (now.records.has_standbys || !now.store))
    return step::relay{};
  if (!now.store->get(msg::cluster_prefix, std::string(msg::standby_keys) + call.who))
    return refused(outcome::not_found, "No such member: " + call.who +
                                           "; system/consensus/peers (ha peers) lists them by ConsensusID, "
                                           "and system/standby the standbys");
  if (!now.is_active())
    return step::relay{};
  const msg::removed_member removed{.consensus_id = call.who,
                                    .warning =
                                        "If that node keeps running, it can rejoin with its --ha-token: "
                                        "stop it, or restart the others with a new token"};
  return step::commit{revoke_node(now, call.who, call.principal), msg::cluster_answer::of(removed)};
}

} // namespace holdfast::cluster
