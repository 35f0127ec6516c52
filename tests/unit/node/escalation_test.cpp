#include "actors/node/escalation.hpp"
#include "actors/node/progress_monitor.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

using msg::actor_condition;
using msg::repair_step;
using node::progress_state;

msg::actor_status faulty(actor_condition condition, std::uint32_t repairs, std::chrono::milliseconds waited,
                         std::string refusal = {}) {
  return {msg::part::transfer, condition, 6, repairs, waited, "a reason", std::move(refusal)};
}

/// Two actors on one thread, and one on a thread of its own. Each has a message waiting.
struct sampled_actors {
  int lane = 0;
  std::vector<node::progress_sample> samples{{"replay", 1, 0, 1, false, false, &lane},
                                             {"consensus", 1, 0, 1, false, false, &lane},
                                             {"log_writer", 1, 0, 1, false, true, nullptr}};
  node::progress_monitor monitor;

  void run_for(std::chrono::milliseconds span, std::initializer_list<std::size_t> moving) {
    for (; span > 0ms; span -= 250ms) {
      for (const auto at : moving)
        ++samples[at].handled;
      monitor.observe(samples, 250ms);
    }
  }
};

} // namespace

TEST_CASE("repairs back off, then the daemon is restarted, and without that they go on every 30 s") {
  const std::array<std::chrono::milliseconds, 7> delays{1s, 2s, 4s, 8s, 16s, 30s, 30s};
  for (std::uint32_t repairs = 0; repairs < delays.size(); ++repairs) {
    CAPTURE(repairs);
    CHECK_FALSE(node::due_repair(faulty(actor_condition::failed, repairs, delays.at(repairs) - 1ms)));
    CHECK(node::due_repair(faulty(actor_condition::failed, repairs, delays.at(repairs))) ==
          (repairs < 3 ? repair_step::revive : repair_step::restart_daemon));
    CHECK(node::due_repair(faulty(actor_condition::failed, repairs, delays.at(repairs), "no")) ==
          repair_step::revive);
  }
  CHECK(node::due_repair(faulty(actor_condition::failed, 1'000'000, 30s, "no")) == repair_step::revive);
}

TEST_CASE("a stuck actor is restarted, a blocked one only with its daemon, and a suspended one never") {
  CHECK(node::due_repair(faulty(actor_condition::stuck, 0, 500ms)) == repair_step::restart_actor);
  CHECK_FALSE(node::due_repair(faulty(actor_condition::stuck, 0, 500ms), node::leader_grace));
  CHECK_FALSE(node::due_repair(faulty(actor_condition::blocked, 0, 59s)));
  CHECK(node::due_repair(faulty(actor_condition::blocked, 0, 60s)) == repair_step::restart_daemon);
  CHECK_FALSE(node::due_repair(faulty(actor_condition::blocked, 0, 1h, "it waits for the disk")));
  for (const auto condition :
       {actor_condition::suspended, actor_condition::running, actor_condition::restarting})
    CHECK_FALSE(node::due_repair(faulty(condition, 5, 1h)));
}

TEST_CASE("an order applies only to the state that it was decided on") {
  const auto status = faulty(actor_condition::failed, 3, 8s);
  for (const auto step : {repair_step::revive, repair_step::restart_daemon}) {
    const auto order = node::order_for(7, status, step);
    CHECK(node::still_applies(order, 7, status));
    CHECK_FALSE(node::still_applies(order, 8, status));
    CHECK_FALSE(node::still_applies(order, 7, faulty(actor_condition::failed, 4, 0s)));
    CHECK_FALSE(node::still_applies(order, 7, faulty(actor_condition::suspended, 3, 8s)));
    auto restarted = status;
    ++restarted.life;
    CHECK_FALSE(node::still_applies(order, 7, restarted));
  }
  CHECK_FALSE(node::still_applies(node::order_for(7, status, repair_step::restart_daemon), 7,
                                  faulty(actor_condition::failed, 3, 8s, "an operator has suspended api")));
}

TEST_CASE("a daemon is needed while uploads have a majority only with it") {
  const msg::part_set healthy;
  const msg::part_set no_files{msg::part::file_root};
  const msg::part_set no_cluster{msg::part::cluster};
  CHECK(node::uploads_need(no_cluster, {healthy, no_files}, 3));
  CHECK(node::uploads_need(no_cluster, {healthy, healthy, no_files}, 5));
  CHECK_FALSE(node::uploads_need(no_cluster, {healthy, healthy}, 3));
  CHECK_FALSE(node::uploads_need(no_cluster, {no_files, no_files}, 3));
  CHECK_FALSE(node::uploads_need({msg::part::transfer}, {healthy, no_files}, 3));
}

TEST_CASE("a fault is over after a minute without it") {
  node::fault_history history;
  history.observe(true, true, 10s);
  history.note_repair(11s);
  history.observe(false, false, 12s);
  CHECK(history.unstable(19s));
  CHECK_FALSE(history.unstable(20s));
  history.observe(true, false, 69s);
  CHECK(history.repairs() == 1);
  CHECK(history.survived_daemon_restart());
  CHECK(history.waited(70s) == 1s);
  history.observe(false, false, 129s);
  history.observe(true, false, 130s);
  CHECK(history.repairs() == 0);
  CHECK_FALSE(history.survived_daemon_restart());
}

TEST_CASE("an actor is stuck only while its thread is known to run") {
  sampled_actors actors;
  actors.run_for(250ms, {0, 1, 2});
  SUBCASE("its neighbor moves") {
    actors.run_for(1750ms, {1, 2});
    CHECK(actors.monitor.state_of("replay") == progress_state::late);
    actors.run_for(250ms, {1, 2});
    CHECK(actors.monitor.state_of("replay") == progress_state::stuck);
  }
  SUBCASE("the whole thread stops, and wakes up one actor after the other") {
    actors.run_for(5s, {2});
    CHECK(actors.monitor.state_of("replay") == progress_state::blocked);
    actors.run_for(1s, {1, 2});
    CHECK(actors.monitor.state_of("replay") == progress_state::blocked);
    actors.run_for(250ms, {0, 1, 2});
    CHECK(actors.monitor.state_of("replay") == progress_state::moving);
  }
  SUBCASE("slow syncs are no fault of the log writer") {
    actors.samples[2].busy = true;
    actors.run_for(59s, {0, 1});
    CHECK(actors.monitor.state_of("log_writer") == progress_state::moving);
    actors.run_for(1s, {0, 1});
    CHECK(actors.monitor.state_of("log_writer") == progress_state::blocked);
  }
}
