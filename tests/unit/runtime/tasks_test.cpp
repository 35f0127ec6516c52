#include "actors/runtime/actor_host.hpp"
#include "actors/runtime/task_actor.hpp"

#include <doctest/doctest.h>

#include <future>

namespace holdfast::runtime {
namespace {

using namespace std::chrono_literals;
using sleeper_actor = caf::typed_actor<caf::replies_to<int>::with<int>, caf::reacts_to<std::string>>;
using event_list = std::vector<std::string>;

class sleeper final : public task_actor<sleeper_actor::base> {
public:
  sleeper(caf::actor_config& cfg, const card_ptr& card, boost::asio::any_io_executor* executor,
          event_list* events)
      : task_actor(cfg, card, *executor), events_(events) {
    *executor = tasks()->executor();
  }

  behavior_type make_behavior() override {
    return {[this](int hours) { return respond(nullptr, sleep(hours, events_)); },
            [this](const std::string& text) { events_->push_back(text); }};
  }

private:
  static boost::asio::awaitable<int> sleep(int hours, event_list* events) {
    co_await sleep_for(std::chrono::hours(hours));
    events->emplace_back("woke");
    co_return hours;
  }

  event_list* events_;
};

/// Nothing runs except in advance().
struct task_world {
  task_world() { host.bind_loop_thread(); }

  void advance(clock::duration span = {}) {
    io.poll();
    clock::advance(io.get_executor(), span);
    const auto due = std::make_shared<bool>(false);
    timer marker(io, 0s);
    marker.async_wait([due](const boost::system::error_code&) { *due = true; });
    while (!*due)
      io.run_one();
    io.poll();
  }
  task ask(int hours, std::chrono::hours limit) { reply = co_await host.ask().ask(actor, limit, hours); }
  void kill() {
    caf::anon_send_exit(actor, caf::exit_reason::kill);
    advance();
  }

  boost::asio::io_context io{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  event_list events;
  std::optional<asked<int>> reply;
  actor_host host{io, {}};
  card_ptr card = std::make_shared<actor_card>("sleeper", "");
  boost::asio::any_io_executor executor = io.get_executor();
  sleeper_actor actor = host.system().spawn<sleeper>(card, &executor, &events);
};

TEST_CASE_FIXTURE(task_world, "a task follows the runtime's clock, and its steps are counted") {
  spawn(io.get_executor(), "ask", ask(2, 3h));
  advance(1h);
  CHECK_FALSE(reply);
  const auto before = card->row().messages;
  advance(1h);
  CHECK(reply.value().value == 2);
  CHECK(card->row().messages > before);
  CHECK(card->row().mailbox == 0);
}

TEST_CASE_FIXTURE(task_world, "a suspended actor's task resumes after the messages that waited") {
  spawn(io.get_executor(), "ask", ask(1, 3h));
  advance();
  card->suspend(true);
  advance(2h);
  CHECK(events.empty());
  CHECK(card->row().mailbox == 1);
  caf::anon_send(actor, std::string("revoked"));
  advance();
  resume_actor(*card, actor);
  advance();
  CHECK(events == event_list{"revoked", "woke"});
  CHECK(card->row().mailbox == 0);
}

TEST_CASE_FIXTURE(task_world, "an exit cancels tasks and fails their requests at once") {
  spawn(io.get_executor(), "ask", ask(1, 3h));
  advance();
  card->suspend(true);
  const auto record = [this]() -> task {
    events.emplace_back("ran");
    co_return;
  };
  spawn(executor, "held", record);
  advance();
  kill();
  CHECK(reply.value().status == ask_status::refused);
  spawn(executor, "late", record);
  advance(2h);
  CHECK(events.empty());
  spawn_cleanup(executor, "cleanup", record);
  advance();
  CHECK(events == event_list{"ran"});
}

TEST_CASE_FIXTURE(task_world, "a cancelled task waits for its blocking work and then stops") {
  boost::asio::thread_pool threads(1);
  std::promise<bool> release;
  const auto blocked = [&release] { return release.get_future().get(); };
  const auto body = [&]() -> task {
    co_await offload(threads.get_executor(), blocked);
    events.emplace_back("continued");
  };
  spawn(executor, body(),
        [this](const std::exception_ptr& thrown) { events.emplace_back(thrown ? "cancelled" : "done"); });
  advance();
  kill();
  CHECK(events.empty());
  release.set_value(true);
  threads.join();
  advance();
  CHECK(events == event_list{"cancelled"});
}

} // namespace
} // namespace holdfast::runtime
