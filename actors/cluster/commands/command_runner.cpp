#include "actors/cluster/commands/command_runner.hpp"

#include "actors/runtime/tasks.hpp"
#include "util/wall_clock.hpp"

#include <cassert>

namespace holdfast::cluster {

using boost::asio::awaitable;
using namespace std::chrono_literals;

awaitable<cluster_view> command_runner::read(msg::consistency how) {
  cluster_view out;
  out.status = co_await node_.status_for_command();
  const bool active = out.status.holds_activation();
  const auto links = co_await config_.ask->ask(config_.links, 500ms, msg::status_atom::value);
  for (const auto& row : links ? *links.value : std::vector<msg::link_row>()) {
    if (row.up)
      out.linked.insert(row.peer);
  }
  out.store = co_await node_.view(active ? how : msg::consistency::local);
  // The message that announces a configuration can arrive after the response to its change.
  const auto newest = config_.group->members.get();
  out.members = known_.has_members() && newest ? *newest : known_.members();
  out.name = config_.name;
  out.state = known_.state;
  out.records = known_.records();
  out.now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  co_return out;
}

awaitable<command_result> command_runner::run(const command& what) {
  command_result result;
  std::optional<msg::cluster_answer> response;
  auto began = runtime::clock::now();
  for (int conflicts = 0; !response;) {
    result.view = co_await read(what.consistency);
    auto next = what.plan(result.view);
    if (auto* answer = std::get_if<msg::cluster_answer>(&next)) {
      response = std::move(*answer);
      break;
    }
    if (std::holds_alternative<step::relay>(next)) {
      result.turn.reset();
      response = co_await others_.relay_to_active(what.request, what.relay_limit);
      if (response->ok() && !what.activity.empty()) // the caller's next request may be a local read
        co_await node_.view(msg::consistency::linear);
      break;
    }
    assert(result.view.is_active());
    if (!result.turn && !what.activity.empty()) {
      result.turn = co_await known_.commands.wait_for_turn(what.kind, what.activity, turn_limit);
      if (!result.turn)
        response = refused(outcome::conflict, known_.commands.describe_busy("The cluster"));
      began = runtime::clock::now();
      continue; // the commands before it may have changed anything
    }
    assert(what.activity.empty() || known_.commands.runs(what.kind));
    if (const auto* pause = std::get_if<step::wait>(&next)) {
      if (runtime::clock::now() - began >= pause->limit) {
        response = pause->refusal;
        break;
      }
      const runtime::waiting_for waiting("an obstacle to clear:", nullptr, {},
                                         pause->refusal.messages.front());
      co_await runtime::sleep_for(20ms);
    } else if (auto* change = std::get_if<step::commit>(&next)) {
      response = co_await commit(std::move(*change), result, conflicts);
    } else if (const auto* members = std::get_if<raft::membership_change>(&next)) {
      response = co_await reconfigure(*members, result);
    } else {
      result.proceeds = true;
      co_return result;
    }
  }
  result.answer = std::move(*response);
  result.turn.reset();
  co_return result;
}

command_runner::response_t command_runner::commit(step::commit change, command_result& result,
                                                  int& conflicts) {
  constexpr int most_conflicts = 5; // with the rotation and the upkeep, which take no turn
  assert(!change.tx.preconditions.empty());
  const auto written = co_await node_.write(std::move(change.tx));
  if (written.status == msg::write_status::conflict && ++conflicts < most_conflicts)
    co_return std::nullopt;
  if (written.status != msg::write_status::applied)
    co_return not_written(written);
  result.changed = true;
  co_return std::move(change.response);
}

command_runner::response_t command_runner::reconfigure(raft::membership_change change,
                                                       command_result& result) {
  assert(result.turn != nullptr);
  const auto done = co_await node_.change_members_surely(change);
  if (done.unknown)
    co_return refused(outcome::unknown, "It is not yet known whether the members changed: " + done.reason +
                                            ": check the peers once the cluster has an active node, then "
                                            "repeat the command");
  result.changed = result.changed || done.done;
  const auto after = co_await read();
  if (done.done || !after.is_active() || after.members.index != result.view.members.index)
    co_return std::nullopt;
  co_return refused(outcome::conflict, "The members were not changed: " + done.reason +
                                           ": see holdfast status, then repeat the command");
}

} // namespace holdfast::cluster
