// The daemon's rules and the guard's rules with a queue in each direction, in random interleavings. Whenever
// the daemon answers that the address is off, it is off, and no order on its way puts it on (VIP-03).
#include "actors/vip/guard/guard_rules.hpp"
#include "actors/vip/vip_lease.hpp"
#include "tests/unit/vip/millisecond.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <random>
#include <utility>

using namespace holdfast;
using namespace holdfast::vip;

namespace {

/// What guard_worker does around its rules, with a kernel that never refuses.
struct model_worker {
  guard_rules rules;
  to_guard::configure config;
  std::uint64_t order = 0;
  std::deque<to_guard::message> in;
  std::deque<to_daemon::note> out;

  void tell(const guard_rules::actions& todo) {
    for (const auto& action : todo) {
      if (action.what == guard_act::tell_daemon)
        out.push_back({action.note, rules.epoch(), {}, order});
    }
  }

  /// Keeps its deadline, then takes one message.
  void step(mono_ns now) {
    tell(rules.tick(now));
    if (in.empty())
      return;
    if (const auto* hold = std::get_if<to_guard::hold>(&in.front())) {
      order = hold->order;
      tell(rules.hold(now, hold->deadline, hold->epoch));
    } else if (const auto* release = std::get_if<to_guard::release>(&in.front())) {
      order = release->order;
      tell(rules.release(now));
    } else if (const auto& wanted = std::get<to_guard::configure>(in.front()); wanted != config) {
      if (!std::exchange(config, wanted).cidr.empty())
        tell(rules.release(now));
    } else if (!config.cidr.empty()) {
      tell({{guard_act::tell_daemon, rules.holding() ? guard_note::held : guard_note::released}});
    }
    in.pop_front();
  }

  /// Whether the address is off and stays off, whatever still waits in the queue.
  [[nodiscard]] bool stays_off(mono_ns now) const {
    auto ahead = *this;
    while (!ahead.rules.holding() && !ahead.in.empty())
      ahead.step(now);
    return !ahead.rules.holding();
  }
};

class crossing_run {
public:
  explicit crossing_run(unsigned seed) : dice_(seed) {
    setup_.managed = true;
    setup_.cidr = "192.0.2.9/24";
    perform(daemon_.configured(now_, setup_));
    perform(daemon_.guard_ready(now_, ""));
  }

  void step() {
    now_ += dice_() % 8 == 0 ? static_cast<mono_ns>(dice_() % 200) * ms : 1;
    const auto draw = dice_() % 33;
    if (draw < 9)
      worker_.step(now_);
    else if (draw < 18)
      read_note();
    else if (draw < 24)
      tell_lease(dice_() % 4 != 0);
    else if (draw < 27)
      ask();
    else if (draw < 29)
      perform(daemon_.tick(now_));
    else
      strike(draw - 29);
  }

  /// Lets both sides finish. Then no question is left open.
  void finish() {
    hear();
    while (!worker_.in.empty() || !worker_.out.empty()) {
      worker_.step(now_);
      read_note();
    }
    REQUIRE_FALSE(asked_);
  }

  int answers = 0;

private:
  void perform(const vip_lease::actions& todo) {
    for (const auto& action : todo) {
      if (const auto* message = std::get_if<to_guard::message>(&action)) {
        worker_.in.push_back(*message);
      } else if (std::holds_alternative<released>(action)) {
        REQUIRE(worker_.stays_off(now_));
        asked_ = false;
        ++answers;
      }
    }
  }

  void hear() {
    if (std::exchange(silent_, false))
      perform(daemon_.guard_adopted(now_, ""));
  }

  void read_note() {
    if (worker_.out.empty())
      return;
    hear();
    const auto note = worker_.out.front();
    worker_.out.pop_front();
    perform(daemon_.noted(now_, note.what, note.detail, note.order));
  }

  void tell_lease(bool active) {
    lease_.active = active && !asked_;
    if (active)
      lease_.until_us = (now_ + 400 * ms) / 1000;
    perform(daemon_.lease(now_, lease_));
  }

  /// As consensus begins a hand-over.
  void ask() {
    tell_lease(false);
    asked_ = true;
    perform(daemon_.release_asked(now_, false));
  }

  void strike(unsigned long how) {
    if (how == 0) { // the worker is replaced
      perform(daemon_.guard_lost(now_, "ended"));
      worker_ = model_worker();
      silent_ = false;
      perform(daemon_.guard_ready(now_, ""));
    } else if (how == 1) {
      silent_ = true;
      perform(daemon_.guard_lost(now_, "silent"));
    } else if (how == 2) { // a node of a pair gains or loses the right to the address
      setup_.managed = !setup_.managed;
      perform(daemon_.configured(now_, setup_));
    } else { // the actor begins a new life; the link passes on what the worker wrote meanwhile
      daemon_ = vip_lease{};
      asked_ = silent_ = false;
      perform(daemon_.guard_adopted(now_, ""));
      perform(daemon_.configured(now_, setup_));
    }
  }

  std::mt19937 dice_;
  mono_ns now_ = ms;
  msg::vip_setup setup_;
  msg::lease_state lease_;
  vip_lease daemon_;
  model_worker worker_;
  bool asked_ = false;
  bool silent_ = false;
};

} // namespace

TEST_CASE("VIP-03 however orders and notes cross the address is off when the daemon says so") {
  int answers = 0;
  for (unsigned seed = 1; seed <= 3000; ++seed) {
    CAPTURE(seed);
    crossing_run run{seed};
    for (int steps = 0; steps < 60; ++steps)
      run.step();
    run.finish();
    answers += run.answers;
  }
  CHECK(answers > 3000);
}
