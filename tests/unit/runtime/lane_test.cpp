// Lanes, visits and the door: which thread runs an actor, and what a held request loop can delay.
#include "actors/runtime/door.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "loop_fixture.hpp"
#include "sample_actor.hpp"
#include "tests/unit/timing.hpp"

#include <doctest/doctest.h>

#include <future>
#include <sstream>

namespace {

using namespace holdfast::runtime;
using namespace std::chrono_literals;

std::string name_of_thread(std::thread::id id) {
  std::ostringstream text;
  text << id;
  return text.str();
}

/// A host with a loop for the core, and one actor in the core's lane.
class two_loops {
public:
  two_loops() {
    directory.open("core", "node")->run_in(&core());
    actor = host.system().spawn<sample_impl>(directory.open("core", "node"));
  }
  ~two_loops() {
    CHECK(host.end_actors(caf::actor_cast<caf::actor>(actor), holdfast::timing::deadline));
    io.stop();
    core_io.stop();
    loop.join();
    core_loop.join();
  }

  lane& core() { return *host.scheduler().core_lane(); }
  template <class T>
  std::future<T> begin(boost::asio::awaitable<T> coroutine) {
    return boost::asio::co_spawn(io, std::move(coroutine), boost::asio::use_future);
  }
  /// Until the core's loop has done what it was given, and has given the token back.
  void settle() {
    REQUIRE(begin(host.ask().ask(actor, holdfast::timing::deadline, add_atom::value, 0)).get());
    boost::asio::post(core_io, boost::asio::use_future).wait();
  }
  /// Holds the request loop until the promise ends.
  std::promise<void> hold_requests() {
    std::promise<void> release;
    std::promise<void> held;
    auto is_held = held.get_future();
    boost::asio::post(io, [held = std::move(held), until = release.get_future()]() mutable {
      held.set_value();
      until.wait();
    });
    is_held.wait();
    return release;
  }

  boost::asio::io_context io{1};
  boost::asio::io_context core_io{1};
  actor_host host{io, {}, &core_io};
  actor_directory directory;
  sample actor;
  std::thread loop{[this] {
    const auto work = boost::asio::make_work_guard(io);
    host.bind_loop_thread();
    io.run();
  }};
  std::thread core_loop{[this] {
    const auto work = boost::asio::make_work_guard(core_io);
    host.scheduler().bind_core_thread();
    core_io.run();
  }};
};

} // namespace

TEST_CASE("an actor runs in its own lane, whoever sends to it, and children take their parent's") {
  two_loops two;
  const auto child = two.host.system().spawn<sample_impl>(two.directory.open("child", "core"));
  const auto other = two.host.system().spawn<sample_impl>(two.directory.open("other", "node"));
  const auto where = [&two](const sample& who) {
    return two.begin(two.host.ask().ask(who, holdfast::timing::deadline, where_atom::value)).get().value;
  };
  CHECK(where(two.actor) == name_of_thread(two.core_loop.get_id()));
  CHECK(where(child) == name_of_thread(two.core_loop.get_id()));
  CHECK(where(other) == name_of_thread(two.loop.get_id()));
  std::promise<std::string> answer;
  holdfast::runtime::spawn_function(two.host.system(), [&](caf::event_based_actor* self) {
    self->request(two.actor, caf::infinite, where_atom::value).then([&](const std::string& there) {
      answer.set_value(there + " " + name_of_thread(std::this_thread::get_id()));
    });
  });
  CHECK(answer.get_future().get() ==
        name_of_thread(two.core_loop.get_id()) + " " + name_of_thread(two.loop.get_id()));
  for (const auto& one : {child, other})
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
}

TEST_CASE("messages and timers of the core go on while a request holds its loop") {
  two_loops two;
  const auto held = two.hold_requests();
  caf::scoped_actor self{two.host.system()};
  self->send(two.actor, add_atom::value, 1);
  self->delayed_send(two.actor, 5ms, add_atom::value, 1);
  CHECK(loop_fixture::eventually([&] { return two.directory.find("core")->row().messages == 2; }));
}

TEST_CASE("a door runs a single message on the spot, and leaves several to the core's thread, in order") {
  two_loops two;
  const auto door = make_door(two.io, two.core(), two.actor);
  two.settle();
  CHECK(two.begin(two.host.ask().ask(door, holdfast::timing::deadline, where_atom::value)).get().value ==
        name_of_thread(two.loop.get_id()));
  auto held = two.hold_requests();
  auto first = two.begin(two.host.ask().ask(door, holdfast::timing::deadline, add_atom::value, 1));
  auto second = two.begin(two.host.ask().ask(door, holdfast::timing::deadline, add_atom::value, 10));
  auto where = two.begin(two.host.ask().ask(door, holdfast::timing::deadline, where_atom::value));
  held.set_value();
  CHECK(first.get().value == 1);
  CHECK(second.get().value == 11);
  CHECK(where.get().value == name_of_thread(two.core_loop.get_id()));
}

TEST_CASE("a visitor leaves work without end to the core's thread") {
  two_loops two;
  two.settle();
  {
    const lane::visit visit(&two.core(), true);
    caf::anon_send(two.actor, add_atom::value);
  }
  const auto done = two.directory.find("core")->row().messages;
  CHECK(loop_fixture::eventually([&] { return two.directory.find("core")->row().messages > done + 1000; }));
}

TEST_CASE("of three threads that visit a lane one at a time runs its actors, and no message is left lying") {
  struct exclusive final : caf::ref_counted, caf::resumable {
    resume_result resume(caf::execution_unit*, std::size_t) override {
      overlaps += inside.exchange(true) ? 1 : 0;
      std::this_thread::yield();
      inside = false;
      ++done;
      return awaiting_message;
    }
    void intrusive_ptr_add_ref_impl() override {}
    void intrusive_ptr_release_impl() override {}
    std::atomic<bool> inside = false;
    std::atomic<int> overlaps = 0;
    std::atomic<int> done = 0;
  } job;
  constexpr int rounds = 2000;
  two_loops two;
  const auto bring = [&](int kind) {
    for (int round = 0; round < rounds; ++round) {
      const lane::visit visit((round + kind) % 3 == 0 ? nullptr : &two.core(), (round + kind) % 3 == 1);
      two.core().exec_later(&job);
    }
  };
  {
    const std::jthread first(bring, 0);
    const std::jthread second(bring, 1);
    bring(2);
  }
  CHECK(loop_fixture::eventually([&] { return job.done == 3 * rounds; }));
  CHECK(job.overlaps == 0);
  CHECK(loop_fixture::eventually([&] { return two.core().job_in_hand() == 0; }));
}
