#include "actors/cluster/commands/command_queue.hpp"
#include "actors/cluster/commands/removal_plan.hpp"
#include "actors/cluster/commands/settings_plans.hpp"
#include "store/entry_kinds.hpp"
#include "store/object_store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

namespace holdfast::cluster {
namespace {

std::string planned_id(std::uint64_t number) {
  return to_string(raft::node_id{1, number});
}

/// The view of the first of three members, which is active.
struct planned_cluster {
  planned_cluster() {
    msg::global_record global;
    global.format = msg::newest_format;
    msg::transaction tx;
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::global_key), to_json(global)});
    for (std::uint64_t number = 1; number <= 3; ++number) {
      const raft::node_id id{1, number};
      msg::member_record record;
      record.consensus_id = planned_id(number);
      record.raft_id = to_string(id);
      record.consensus_addr = "127.0.0.1:" + std::to_string(number);
      tx.mutations.push_back(
          {std::string(msg::cluster_prefix), msg::member_key(record.consensus_id), to_json(record)});
      now.members.members.push_back({id, record.consensus_addr, true, false});
      now.linked.insert(record.raft_id);
    }
    msg::ha_state state;
    state.consensus_enabled = true;
    state.consensus_id = planned_id(1);
    state.consensus_addr = "127.0.0.1:1";
    now.state = std::make_shared<const msg::ha_state>(state);
    now.members.self = {1, 1};
    now.status.node_id = now.status.active_id = to_string(now.members.self);
    apply(step::commit{tx});
  }

  void apply(const command_step& next) {
    store.apply(++now.status.commit_index, std::get<step::commit>(next).tx);
    now.store = store.view();
    now.records = msg::read_cluster_facts(*now.store);
  }

  replay::object_store store;
  cluster_view now;
};

msg::outcome outcome_of(const command_step& next) {
  return std::get<msg::cluster_answer>(next).status;
}

} // namespace

TEST_CASE_FIXTURE(
    planned_cluster,
    "REM-06 a removal waits for other changes, keeps the quorum, and is completed by any leader") {
  msg::remove_member call{planned_id(3)};
  removal_target target{now.records.members.at(planned_id(3))};
  now.members.index = now.status.commit_index + 1;
  CHECK(std::holds_alternative<step::wait>(plan_member_removal(now, call, target)));
  now.members.index = 0;
  target.obstacles = {{msg::obstacle::kind::copies, "files are spreading"}};
  CHECK(std::holds_alternative<step::wait>(plan_member_removal(now, call, target)));
  target.obstacles = {{msg::obstacle::kind::quorum, "no quorum"}};
  CHECK(outcome_of(plan_member_removal(now, call, target)) == msg::outcome::conflict);
  call.force = true;
  CHECK(std::get<raft::membership_change>(plan_member_removal(now, call, target)).id == raft::node_id{1, 3});

  now.members.members.pop_back();
  SUBCASE("by the command") {
    apply(plan_member_removal(now, call, target));
  }
  SUBCASE("by the upkeep, once no command runs") {
    CHECK(std::holds_alternative<step::proceed>(plan_completion(now, false)));
    apply(plan_completion(now, true));
  }
  CHECK(now.records.members.size() == 2);
  CHECK(outcome_of(plan_member_removal(now, call, target)) == msg::outcome::done);
  CHECK(std::holds_alternative<step::proceed>(plan_completion(now, true)));
}

TEST_CASE_FIXTURE(planned_cluster, "a change that was planned from an outdated view is not applied") {
  const auto first = plan_priorities(now, {planned_id(2), 200});
  const auto second = plan_priorities(now, {planned_id(3), 50});
  apply(first);
  apply(second);
  CHECK(now.records.global.value_or(msg::global_record()).priorities ==
        std::map<std::string, std::uint64_t>{{planned_id(2), 200}});
  now.status.active_id.clear();
  CHECK(std::holds_alternative<step::relay>(plan_priorities(now, {planned_id(3), 50})));
}

TEST_CASE("commands get their turn in order, and one that gives up holds nobody back") {
  using namespace std::chrono_literals;
  boost::asio::io_context io;
  command_queue queue;
  std::vector<std::optional<command_turn>> turns(4);
  const std::array<std::chrono::milliseconds, 4> limits{0ms, 0ms, 1h, 1h};
  for (std::size_t i = 0; i < turns.size(); ++i) {
    boost::asio::co_spawn(
        io, queue.wait_for_turn(command_kind::settings, std::to_string(i), limits.at(i)),
        [&turns, i](const std::exception_ptr&, command_turn turn) { turns[i] = std::move(turn); });
  }
  const auto holders = [&] {
    io.restart();
    io.poll();
    std::string out;
    for (const auto& turn : turns)
      out += !turn ? 'w' : *turn ? 'T' : '-';
    return out;
  };
  CHECK(holders() == "T-ww");
  turns[0] = command_turn();
  CHECK(holders() == "--Tw");
  CHECK(queue.describe_busy("n").starts_with("n is busy 2"));
  turns[2] = command_turn();
  CHECK(holders() == "---T");
  turns[3] = command_turn();
  CHECK(queue.is_idle());
}

} // namespace holdfast::cluster
