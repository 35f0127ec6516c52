#include "actors/node/supervisor_actor.hpp"
#include "tests/unit/test_world.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

using poke_atom = caf::atom_constant<caf::atom("poke")>;
using worker = caf::typed_actor<caf::replies_to<poke_atom>::with<int>>;

class worker_impl final : public runtime::counting_actor<worker::base> {
public:
  using counting_actor::counting_actor;
  behavior_type make_behavior() override {
    return {[](poke_atom) { return 1; }};
  }
};

struct tree {
  runtime::test_world world;
  runtime::directory_ptr directory = std::make_shared<runtime::actor_directory>();
  std::vector<std::string> log; ///< starts and stops of groups
  msg::actor_health health;
  int refuse_starts = 0;
  msg::node_actor root;
  std::map<std::string, caf::actor> actors; ///< the latest life of each

  node::child_group group(const std::string& name, std::vector<std::string> members) {
    node::child_group out;
    out.name = name;
    out.members = members;
    out.start = [this, name, members] {
      if (refuse_starts > 0) {
        --refuse_starts;
        throw std::runtime_error("no luck today");
      }
      log.push_back("start " + name);
      std::vector<caf::actor> spawned;
      for (const auto& member : members) {
        spawned.push_back(
            caf::actor_cast<caf::actor>(world.system().spawn<worker_impl>(directory->open(member, "node"))));
        this->actors[member] = spawned.back();
      }
      return spawned;
    };
    out.stopped = [this, name] { log.push_back("stopped " + name); };
    return out;
  }

  int pulses = 0;
  int daemon_restarts = 0;

  explicit tree(bool supervised = false) {
    node::supervisor_config config;
    config.directory = directory;
    config.groups = {group("trio", {"log_writer", "replay", "consensus"}), group("solo", {"transfer"})};
    config.pulse = [this](const msg::actor_health& now) { ++pulses, health = now; };
    if (supervised)
      config.restart_daemon = [this](bool, const std::string&) { ++daemon_restarts; };
    root = world.system().spawn<node::supervisor_impl>(directory->open("node", ""), config);
    world.settle();
  }
  ~tree() {
    caf::anon_send_exit(root, caf::exit_reason::user_shutdown);
    world.advance(1s);
  }

  std::string control(msg::actor_command verb, const std::string& name) {
    return world.ask<std::string>(root, msg::control_atom::value, verb, name).value_or("no answer");
  }
  msg::actor_row row(const std::string& name) { return directory->find(name)->row(); }
  msg::part_set faults() const { return msg::parts_of(health.faults); }
  /// Kills the actor whenever it runs, until its group has failed.
  void exhaust(const std::string& name) {
    for (; row(name).state != "failed"; world.advance(10ms))
      control(msg::actor_command::kill, name);
  }
};

} // namespace

TEST_CASE("killing one child of a group restarts the whole group and nobody else") {
  tree nodes;
  const auto before = nodes.row("transfer").id;
  CHECK(nodes.control(msg::actor_command::kill, "replay").empty());
  nodes.world.advance(1s);
  CHECK(nodes.log == std::vector<std::string>{"start trio", "start solo", "stopped trio", "start trio"});
  for (const auto* name : {"log_writer", "replay", "consensus"}) {
    CHECK(nodes.row(name).state == "running");
    CHECK(nodes.row(name).restarts == 1);
  }
  CHECK(nodes.row("transfer").id == before);
  CHECK(nodes.row("transfer").restarts == 0);
}

TEST_CASE("a new life that was planned is no failure: no restart is counted and no error is shown") {
  tree nodes;
  const auto before = nodes.row("replay").id;
  for (int i = 0; i < 10; ++i) { // more than a failing group may
    CHECK(nodes.control(msg::actor_command::renew, "replay").empty());
    nodes.world.advance(100ms);
  }
  for (const auto* name : {"log_writer", "replay", "consensus"}) {
    CHECK(nodes.row(name).state == "running");
    CHECK(nodes.row(name).restarts == 0);
    CHECK(nodes.row(name).last_error.empty());
  }
  CHECK(nodes.row("replay").id != before);
  CHECK(nodes.health == msg::actor_health{});
  CHECK(nodes.control(msg::actor_command::kill, "replay").empty());
  nodes.world.advance(1s);
  CHECK(nodes.row("replay").restarts == 1);
}

TEST_CASE("the live tree names every actor with its parent, state and counters") {
  tree nodes;
  const auto rows = nodes.world.ask<std::vector<msg::actor_row>>(nodes.root, msg::actors_atom::value);
  REQUIRE(rows);
  REQUIRE(rows->size() == 5);
  CHECK(std::all_of(rows->begin(), rows->end(), [](const auto& row) { return row.state == "running"; }));
  CHECK(std::count_if(rows->begin(), rows->end(), [](const auto& row) { return row.parent == "node"; }) == 4);
}

TEST_CASE("a group that keeps failing is reported as a fault, and is revived without an operator") {
  tree nodes;
  for (int i = 0; i < 5; ++i) {
    CHECK(nodes.control(msg::actor_command::kill, "log_writer").empty());
    nodes.world.advance(2500ms);
    CHECK(nodes.row("log_writer").state == "running");
  }
  CHECK(nodes.faults().empty());
  CHECK(nodes.health.unstable.has(msg::part::log_writer));
  CHECK(nodes.control(msg::actor_command::kill, "log_writer").empty());
  CHECK(nodes.row("log_writer").state == "failed");
  CHECK(nodes.row("consensus").state == "failed");
  CHECK(nodes.faults() == msg::part_set{msg::part::log_writer, msg::part::replay, msg::part::consensus});
  CHECK(nodes.row("transfer").state == "running");
  CHECK_FALSE(nodes.control(msg::actor_command::kill, "log_writer").empty());
  nodes.world.advance(1250ms);
  CHECK(nodes.row("consensus").state == "running");
  CHECK(nodes.faults().empty());
  nodes.world.advance(11s);
  CHECK(nodes.health == msg::actor_health{});
}

TEST_CASE("a lone daemon is restarted only if it serves nobody and a service manager will start it again") {
  for (const bool supervised : {true, false}) {
    for (const std::string name : {"consensus", "transfer"}) {
      tree nodes(supervised);
      for (int round = 0; round < 4; ++round) {
        CHECK(nodes.daemon_restarts == 0);
        nodes.exhaust(name);
        nodes.world.advance(9s);
      }
      const bool restarted = supervised && name == "consensus";
      CHECK(nodes.daemon_restarts == (restarted ? 1 : 0));
      CHECK(nodes.row(name).state == (restarted ? "failed" : "running"));
    }
  }
}

TEST_CASE("the daemon is not restarted while an operator has suspended one of its actors") {
  tree nodes(true);
  CHECK(nodes.control(msg::actor_command::suspend, "transfer").empty());
  for (int round = 0; round < 4; ++round) {
    nodes.exhaust("consensus");
    nodes.world.advance(9s);
  }
  CHECK(nodes.daemon_restarts == 0);
  CHECK(nodes.row("transfer").state == "suspended");
}

TEST_CASE("an actor without a row in the table of duties does not start") {
  tree nodes;
  node::supervisor_config config;
  config.groups = {nodes.group("new", {"unlisted"})};
  CHECK_THROWS_AS(node::start_supervisor(nodes.world.system(), nodes.directory->open("other", ""), config),
                  std::logic_error);
}

TEST_CASE("a child that cannot be started counts as one that ended, and comes back") {
  tree nodes;
  nodes.refuse_starts = 2;
  CHECK(nodes.control(msg::actor_command::kill, "transfer").empty());
  nodes.world.advance(2s);
  CHECK(nodes.row("transfer").state == "running");
  CHECK(nodes.row("transfer").restarts == 3);
}

TEST_CASE(
    "suspend keeps a child's messages until resume; unknown names and verbs are refused with the reason") {
  tree nodes;
  CHECK(nodes.control(msg::actor_command::suspend, "transfer").empty());
  CHECK(nodes.row("transfer").state == "suspended");
  CHECK(nodes.control(msg::actor_command::resume, "transfer").empty());
  nodes.world.settle();
  CHECK(nodes.row("transfer").state == "running");
  CHECK(nodes.control(msg::actor_command::kill, "nobody") == "no actor of that name");
  CHECK(nodes.control(msg::actor_command::kill, "node").find("stop the daemon") != std::string::npos);
  CHECK(nodes.row("node").state == "running");
}

TEST_CASE("a suspended child goes on by itself after a minute, each suspension counted for itself") {
  tree nodes;
  CHECK(nodes.control(msg::actor_command::suspend, "transfer").empty());
  nodes.world.advance(40s);
  CHECK(nodes.control(msg::actor_command::resume, "transfer").empty());
  CHECK(nodes.control(msg::actor_command::suspend, "transfer").empty());
  nodes.world.advance(40s); // the time of the first is over
  CHECK(nodes.row("transfer").state == "suspended");
  nodes.world.advance(21s);
  CHECK(nodes.row("transfer").state == "running");
}

TEST_CASE("a suspended child that has messages is a fault until it is resumed, and is never restarted") {
  tree nodes;
  CHECK(nodes.control(msg::actor_command::suspend, "replay").empty());
  nodes.world.advance(20s);
  CHECK(nodes.faults().empty()); // nobody wants anything of it
  caf::anon_send(nodes.actors.at("replay"), poke_atom::value);
  nodes.world.advance(1750ms);
  CHECK(nodes.faults().empty());
  nodes.world.advance(30s);
  REQUIRE(nodes.health.faults.size() == 1);
  CHECK(nodes.health.faults[0] == msg::part_fault{msg::part::replay, 2, "replay is suspended"});
  CHECK(nodes.row("replay").restarts == 0);
  CHECK(nodes.control(msg::actor_command::resume, "replay").empty());
  nodes.world.advance(500ms);
  CHECK(nodes.health == msg::actor_health{});
}

TEST_CASE("the end comes in the opposite order of the start, group by group, and nothing is restarted") {
  tree nodes;
  caf::anon_send_exit(nodes.root, caf::exit_reason::user_shutdown);
  nodes.world.advance(10s);
  for (const auto* name : {"log_writer", "replay", "consensus", "transfer", "node"})
    CHECK(nodes.row(name).state == "stopped");
  CHECK(nodes.log == std::vector<std::string>{"start trio", "start solo", "stopped solo", "stopped trio"});
}

TEST_CASE("R1: an operator may revive a failed group at once, and is not refused if the supervisor was quicker") {
  tree nodes;
  CHECK_FALSE(nodes.control(msg::actor_command::revive, "transfer").empty());
  for (int round = 0; round < 2; ++round) {
    nodes.exhaust("transfer");
    CHECK(nodes.control(msg::actor_command::revive, "transfer").empty());
    CHECK(nodes.row("transfer").state == "running");
  }
  nodes.exhaust("transfer");
  nodes.world.advance(2s);
  CHECK(nodes.row("transfer").state == "running");
  CHECK(nodes.control(msg::actor_command::revive, "transfer").empty());
}

TEST_CASE("R2: an actor is stuck after two seconds, and is then restarted") {
  tree nodes;
  CHECK(nodes.control(msg::actor_command::stall, "transfer").empty());
  nodes.world.advance(1s);
  caf::anon_send(nodes.actors.at("transfer"), poke_atom::value);
  nodes.world.advance(1750ms);
  CHECK(nodes.faults().empty());
  nodes.world.advance(250ms);
  CHECK(nodes.faults() == msg::part_set{msg::part::transfer});
  nodes.world.advance(1s);
  CHECK(nodes.faults().empty());
  CHECK(nodes.row("transfer").restarts == 1);
}

TEST_CASE("R3: a suspended root is silent, and goes on when it is told or after a minute") {
  tree nodes;
  for (const bool told : {true, false}) {
    CHECK(nodes.control(msg::actor_command::suspend, "node").empty());
    nodes.pulses = 0;
    nodes.world.advance(59s);
    CHECK(nodes.pulses == 0);
    if (told)
      CHECK(nodes.control(msg::actor_command::resume, "node").empty());
    nodes.world.advance(2s);
    CHECK(nodes.pulses >= 4);
  }
}
