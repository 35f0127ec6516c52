#include "actors/cluster/commands/settings_plans.hpp"

#include "actors/cluster/commands/removal_plan.hpp"
#include "actors/cluster/enrolment/join_tickets.hpp"
#include "actors/cluster/operation/dissolution.hpp"
#include "actors/cluster/operation/turn_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "util/ip_text.hpp"

#include <algorithm>

namespace holdfast::cluster {

msg::precondition unchanged_since(const msg::object_view& view, std::string_view prefix,
                                  std::string_view key) {
  msg::precondition out{std::string(prefix), std::string(key), msg::expectation::absent, {}};
  if (const auto object = view.get(prefix, key)) {
    out.expect = msg::expectation::revision;
    out.rev = object->rev;
  }
  return out;
}

msg::transaction replace_global(const msg::object_view& view, const msg::global_record& next,
                                std::string principal) {
  msg::transaction tx;
  tx.principal = std::move(principal);
  tx.preconditions.push_back(unchanged_since(view, msg::cluster_prefix, msg::global_key));
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), to_json(next)});
  return tx;
}

command_step plan_on_active(const cluster_view& now) {
  return now.is_active() ? command_step(step::proceed{}) : step::relay{};
}

command_step plan_priorities(const cluster_view& now, const msg::manage_priorities& call) {
  if (auto why = needs_setup_format(*now.state, now.records, "priorities");
      !why.empty() || !now.records.global)
    return refused(outcome::conflict, std::move(why));
  const bool sets_priority = call.priority || !call.member.empty();
  const auto priority = call.priority.value_or(0);
  if (sets_priority && (priority < 1 || priority > msg::max_priority))
    return refused(outcome::invalid, "Give a member and a priority from 1 to 255; higher is preferred");
  if (!now.is_active())
    return step::relay{};
  auto next = *now.records.global;
  next.failback = call.failback.value_or(next.failback);
  if (sets_priority) {
    const auto member = find_named_member(now.records, call.member);
    if (!member)
      return refused(outcome::not_found, member.error());
    if (member->observer)
      return refused(outcome::invalid,
                     call.member + " is an observer and never becomes active: name another member");
    next.priorities[member->consensus_id] = priority;
  }
  msg::priority_list list{next.failback};
  for (const auto& [id, record] : now.records.members)
    list.members.push_back(
        {id, record.name, next.priorities.try_emplace(id, msg::default_priority).first->second});
  std::ranges::sort(list.members, {}, &msg::member_priority::name);
  if (!sets_priority && !call.failback)
    return msg::cluster_answer::of(list);
  std::erase_if(next.priorities, [&now](const auto& row) {
    return row.second == msg::default_priority || !now.records.members.contains(row.first);
  });
  return step::commit{replace_global(*now.store, next, call.principal), msg::cluster_answer::of(list)};
}

command_step plan_dissolution(const cluster_view& now, const msg::dissolve_cluster& call) {
  const auto& id = now.state->consensus_id;
  if (!now.state->consensus_enabled)
    return refused(outcome::conflict, now.name + " is not in a cluster: there is nothing to dissolve");
  if (now.members.removed)
    return refused(
        outcome::conflict,
        now.name + " was removed from a cluster that still exists: enroll it again, or rename its base root");
  if (now.members.members.size() > 1)
    return refused(outcome::conflict,
                   now.name + " is not the last member: let the others leave first (ha leave, ha remove)");
  if (now.records.has_standbys)
    return refused(outcome::conflict, "Standbys follow " + now.name + ": remove them first (ha remove)");
  if (!now.is_active())
    return refused(outcome::unavailable, now.name + " does not serve writes yet: try again in a moment");
  auto done = msg::cluster_answer::of(msg::removed_member{id});
  if (is_dissolved(*now.store, id)) // by an earlier call
    return done;
  auto tx = dissolving_transaction(*now.store, id);
  tx.preconditions.push_back(unchanged_since(*now.store, msg::cluster_prefix, msg::dissolved_key));
  tx.principal = call.principal;
  return step::commit{std::move(tx), std::move(done)};
}

command_step plan_backup_turn(const cluster_view& now, const std::string& asker, bool made) {
  if (!now.is_active())
    return step::relay{};
  const auto assign = [&now](bool named, const std::string& id) {
    const auto name = id.empty() ? id : name_of_member(id, *now.state, now.records, now.name);
    return msg::cluster_answer::of(msg::backup_assignment{named, name});
  };
  auto record = msg::read_backup_record(*now.store);
  const auto named = now.records.members.find(record.member);
  backup_ground ground;
  ground.asker = asker;
  ground.asker_is_active = asker == now.state->consensus_id;
  ground.others = now.records.members.size() > 1;
  ground.named_is_member = named != now.records.members.end();
  ground.named_answers = ground.named_is_member && (record.member == now.state->consensus_id ||
                                                    now.linked.contains(named->second.raft_id));
  if (!gets_backup_turn(record, ground, now.now_ms))
    return assign(false, ground.named_is_member ? record.member : "");
  const bool takes_over = record.member != asker;
  if (!takes_over && !made)
    return assign(true, asker);
  record.member = asker;
  record.named_ms = takes_over ? now.now_ms : record.named_ms;
  record.made_ms = made ? now.now_ms : record.made_ms;
  msg::transaction tx;
  tx.preconditions.push_back(unchanged_since(*now.store, msg::cluster_prefix, msg::backup_key));
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::backup_key), to_json(record)});
  return step::commit{std::move(tx), assign(true, asker)};
}

command_step plan_completion(const cluster_view& now, bool idle) {
  const auto& members = now.members.members;
  const bool settled = idle && std::ranges::all_of(members, &msg::member_info::votes);
  for (const auto& [id, record] : now.records.members) { // first, because a removed member may be hostile
    const auto raft_id = raft::parse_node_id(record.raft_id).value_or(raft::node_id{});
    const bool orphaned = settled && std::ranges::count(members, raft_id, &msg::member_info::id) == 0;
    if (now.is_active() && (now.members.is_gone(raft_id) || orphaned))
      return step::commit{revoke_node(now, id, "system")};
  }
  for (const auto& member : members) {
    const auto* record = now.is_active() ? now.records.by_raft_id(to_string(member.id)) : nullptr;
    raft::membership_change change;
    change.kind = raft::change_kind::set_address;
    change.id = member.id;
    change.address = member.id == now.members.self ? now.state->consensus_addr
                     : record != nullptr           ? record->consensus_addr
                                                   : member.address;
    if (!net::same_address(member.address, change.address))
      return change;
  }
  if (!settled || !now.is_active())
    return step::proceed{};
  msg::transaction tx;
  for (auto& key : find_expired_tickets(*now.store, now.now_ms))
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::move(key), std::nullopt});
  return tx.mutations.empty() ? command_step(step::proceed{}) : step::commit{std::move(tx)};
}

} // namespace holdfast::cluster
