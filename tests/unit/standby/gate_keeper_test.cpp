// What the gate of a pair does with what the streams and the disk say. Requirements: SYN-16, D-13.
#include "actors/runtime/spawn_function.hpp"
#include "gate_keeper_fakes.hpp"
#include "tests/unit/timing.hpp"

#include <doctest/doctest.h>

namespace holdfast::standby {

using gate_test::active_node;
using namespace std::chrono_literals;

TEST_CASE("SYN-16 a restarted active shows nothing new before its standby has it") {
  active_node node(1h);
  node.restart(10, 15, {"b"});
  CHECK(node.settled([&] { return node.look() == 10 && node.asked > 0; }));
  node.follows("b", 12);
  CHECK(node.settled([&] { return node.look() == 12; }));
  node.follows("b", 15);
  CHECK(node.settled([&] { return node.look() == 15; }));
  CHECK_FALSE(node.gate->rests_here_alone(15));
  CHECK(node.gate->rests_here_alone(16));
}

TEST_CASE("a lone entry goes through the door, and more of them are left to the core's thread") {
  std::atomic<int> passed{0};
  active_node node(1h);
  const auto door = runtime::spawn_function(node.loop.host.system(), [&passed](caf::event_based_actor*) {
    return caf::behavior{[&passed](msg::ceiling_atom) { ++passed; }};
  });
  node.config.head_door = caf::actor_cast<msg::sink_actor>(caf::actor_cast<caf::strong_actor_ptr>(door));
  node.restart(10, 15, {"b"});
  node.follows("b", 14);
  CHECK(node.settled([&] { return node.look() == 14; }));
  CHECK(passed == 0);
  node.follows("b", 15);
  CHECK(node.settled([&] { return passed == 1; }));
  caf::anon_send_exit(door, caf::exit_reason::kill);
}

TEST_CASE("SYN-16 a standby that does not come back is waited for once, and it is told") {
  active_node node(100ms);
  node.restart(10, 15, {"b"});
  CHECK(node.settled([&] { return node.gate->ceiling() == msg::apply_gate::open; }));
  CHECK(node.gate->rests_here_alone(11));
  CHECK(node.settled([&] { return node.events() == std::vector<std::string>{"lost b", "alone a"}; }));
  node.follows("b", 15);
  CHECK(node.settled([&] { return node.look() == 15; }));
  CHECK(node.settled([&] { return node.events().back() == "in_sync b"; }));
}

TEST_CASE("nothing that this node alone has takes effect while another one may have been promoted") {
  active_node node(50ms);
  node.gate->set_bar(msg::write_bar::asking);
  node.restart(10, 15, {"b"});
  CHECK(node.settled([&] { return !node.events().empty() && node.events().back() == "alone a"; }));
  CHECK(node.look() == 10);
  node.on_loop([&] { node.keeper->bar(msg::write_bar::none); });
  CHECK(node.gate->ceiling() == msg::apply_gate::open);
  CHECK(node.gate->bar() == msg::write_bar::none);
}

TEST_CASE("D-13 strict: no writes while nobody is in sync, once there is a standby") {
  active_node node(50ms, true);
  node.restart(10, 10, {"b"});
  CHECK(node.settled([&] { return node.gate->bar() == msg::write_bar::alone; }));
  CHECK(node.look() == 10);
  node.follows("b", 10);
  CHECK(node.settled([&] { return node.look() == 10 && node.gate->bar() == msg::write_bar::none; }));

  active_node first(50ms, true);
  first.restart(10, 10, {});
  CHECK(first.settled([&] { return first.gate->ceiling() == msg::apply_gate::open; }));
  CHECK(first.gate->bar() == msg::write_bar::none);
}

TEST_CASE("D-13 a node that was just promoted waits for nobody, and says that it is alone from the first "
          "write on") {
  active_node node(1h);
  node.restart(msg::apply_gate::open, 15, {"a"});
  CHECK(node.gate->rests_here_alone(16));
  CHECK(node.settled([&] { return !node.events().empty(); }));
  CHECK(node.events() == std::vector<std::string>{"alone a"});
  CHECK(node.gate->ceiling() == msg::apply_gate::open);
}

TEST_CASE(
    "SYN-16 a standby that lacks content is in sync no more, and strict rules give that content no name") {
  for (const bool strict : {false, true}) {
    active_node node(1h, strict);
    node.restart(10, 15, {"b"});
    node.follows("b", 15);
    CHECK(node.settled([&] { return node.look() == 15; }));
    node.on_loop([&] {
      CHECK(node.keeper->count_holders({"b"}) == msg::content_copies::enough);
      CHECK(node.keeper->count_holders({}) ==
            (strict ? msg::content_copies::refused : msg::content_copies::alone));
    });
    node.follows("b", 15);
    node.on_loop([&] { CHECK(node.keeper->counted().contains("b") == strict); });
  }
}

TEST_CASE("D-13 a write that waits when the role is given up takes no effect") {
  active_node node(1h);
  node.restart(10, 15, {"b"});
  node.follows("b", 12);
  CHECK(node.settled([&] { return node.look() == 12; }));
  node.on_loop([&] {
    node.facts.role.role = msg::standby_role::yielded;
    node.keeper->begin_role();
  });
  CHECK(node.gate->ceiling() == 12);
  CHECK(node.gate->rests_here_alone(13));
}

TEST_CASE("before the role is given up every standby in sync has everything") {
  active_node node(1h);
  node.restart(10, 15, {"b"});
  node.follows("b", 14);
  CHECK(node.settled([&] { return node.look() == 14; }));
  CHECK_FALSE(node.loop.run(node.keeper->all_have_all(50ms)));
  node.follows("b", 15);
  CHECK(node.loop.run(node.keeper->all_have_all(timing::deadline)));
}

TEST_CASE("SYN-07 the role waits for a standby that has the whole log and still fetches a file") {
  active_node node(1h);
  node.restart(msg::apply_gate::open, 15, {"b"});
  CHECK_FALSE(node.loop.run(node.keeper->all_have_all(5s))); // nobody is on the way
  const auto holds_files_up_to = [&](std::uint64_t files) {
    node.on_loop([&] {
      auto& row = node.facts.streams["b"];
      row.node = "b";
      row.state = msg::sync_state::in_sync;
      row.on_disk = row.applied = 15;
      row.files = files;
      node.keeper->look();
    });
  };
  holds_files_up_to(3);
  auto everywhere = boost::asio::co_spawn(node.loop.io, node.keeper->all_have_all(timing::deadline),
                                          boost::asio::use_future);
  holds_files_up_to(15);
  CHECK(everywhere.get());
}

TEST_CASE(
    "SYN-18 a standby that becomes a member of the cluster is waited for without a break until it votes") {
  const std::string standby = "22222222-2222-4222-8222-222222222222";
  active_node node(1h);
  node.restart(10, 15, {standby});
  node.follows(standby, 15);
  CHECK(node.settled([&] { return node.look() == 15; }));
  node.becomes_learner(standby, 0); // the leader does not know yet how much it has
  node.write(18);
  CHECK(node.look() == 15);
  node.becomes_learner(standby, 17);
  CHECK(node.settled([&] { return node.gate->ceiling() == 17; }));
  node.becomes_learner(standby, 18);
  CHECK(node.settled([&] { return node.gate->ceiling() == 18; }));
  CHECK(node.events().empty()); // it was never lost
}

} // namespace holdfast::standby
