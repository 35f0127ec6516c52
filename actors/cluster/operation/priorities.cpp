#include "actors/cluster/operation/priorities.hpp"

#include "actors/cluster/own_record.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <caf/send.hpp>

namespace holdfast::cluster {

boost::asio::awaitable<msg::cluster_answer> priorities::manage(msg::manage_priorities call) {
  if (const auto why = needs_setup_format(known_, "priorities"); !why.empty())
    co_return refused(outcome::conflict, why);
  const bool sets_priority = call.priority || !call.member.empty();
  if (sets_priority && (call.priority < 1U || call.priority > msg::max_priority))
    co_return refused(outcome::invalid, "Give a member and a priority from 1 to 255; higher is preferred");
  const auto status = co_await node_.status_for_command();
  if (status.active_id.empty() || status.active_id != status.node_id)
    co_return co_await others_.relay(call);
  const auto member = find_named_member(known_.records, call.member);
  if (sets_priority && !member)
    co_return refused(outcome::not_found, member.error());
  if (sets_priority && member->observer)
    co_return refused(outcome::invalid,
                      call.member + " is an observer and never becomes active: name another member");
  if (sets_priority || call.failback) {
    std::function<void(msg::global_record&)> change = [&](msg::global_record& global) {
      global.failback = call.failback.value_or(global.failback);
      if (sets_priority)
        global.priorities[member->consensus_id] = *call.priority;
      std::erase_if(global.priorities, [this](const auto& row) {
        return row.second == msg::default_priority || !known_.records.members.contains(row.first);
      });
    };
    const auto written = co_await gate_.change_global(std::move(change), call.principal);
    if (written.status != msg::write_status::applied)
      co_return not_written(written);
  }
  const auto view = co_await node_.view(msg::consistency::local);
  auto facts = view ? msg::read_cluster_facts(*view) : msg::cluster_facts();
  if (!facts.global)
    co_return refused(outcome::unknown,
                      "The priorities cannot be read now: it is safe to repeat the command");
  // The caller's next request may be a switchover, which does not wait for upkeep to refresh the records.
  if (auto& cached = known_.records.global) {
    cached->priorities = facts.global->priorities;
    cached->failback = facts.global->failback;
    tell_consensus();
  }
  msg::priority_list out{facts.global->failback};
  for (const auto& [id, record] : facts.members)
    out.members.push_back(
        {id, record.name, facts.global->priorities.try_emplace(id, msg::default_priority).first->second});
  std::ranges::sort(out.members, {}, &msg::member_priority::name);
  co_return msg::cluster_answer::of(out);
}

void priorities::tell_consensus() const {
  if (!config_.preferences || !known_.records.global)
    return;
  msg::role_preferences out{{}, known_.records.global->failback};
  for (const auto& [id, priority] : known_.records.global->priorities) {
    if (const auto member = known_.records.members.find(id); member != known_.records.members.end())
      out.priorities[raft::parse_node_id(member->second.raft_id).value_or(raft::node_id{})] = priority;
  }
  caf::anon_send(config_.preferences, msg::prefer_atom::value, std::move(out));
}

} // namespace holdfast::cluster
