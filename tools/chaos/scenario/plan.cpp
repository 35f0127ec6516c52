#include "tools/chaos/scenario/plan.hpp"

#include "tools/chaos/scenario/scenario_words.hpp"

#include <algorithm>

namespace holdfast::chaos {

namespace {

constexpr std::size_t most_steps = 100'000;
/// Short of the lifetimes of join tokens and idempotency keys, whose expiry the clients would take for a fault.
constexpr milliseconds clock_jump{90'000};
/// Two wrong clocks stay less than a day apart, beyond which members refuse each other's links.
constexpr std::uint64_t most_wrong_hours = 11;

/// SplitMix64 (Steele, Lea, Flood 2014): the same on every machine, unlike the distributions of <random>.
class dice {
public:
  explicit dice(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next() {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15ULL);
    z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9ULL;
    z = (z ^ (z >> 27U)) * 0x94d049bb133111ebULL;
    return z ^ (z >> 31U);
  }
  std::uint64_t below(std::uint64_t limit) { return next() % limit; }
  milliseconds between(milliseconds low, milliseconds high) {
    return low + milliseconds{below(static_cast<std::uint64_t>((high - low).count()) + 1)};
  }

private:
  std::uint64_t state_;
};

class planner {
public:
  explicit planner(std::uint64_t seed) : dice_(seed) {}

  std::vector<step> run(const scenario& what) {
    all_ = &what;
    add_all(what.steps);
    return std::move(out_);
  }

private:
  [[noreturn]] void refuse(unsigned line) const {
    throw scenario_error(all_->file + ":" + std::to_string(line) + ":1: expected at most 100000 steps");
  }

  void add(step fresh) {
    if (out_.size() >= most_steps)
      refuse(fresh.line);
    out_.push_back(std::move(fresh));
  }

  void add_all(const std::vector<step>& steps) {
    for (const auto& one : steps) {
      if (one.kind == step_kind::repeat) {
        for (unsigned i = 0; i < one.times; ++i) {
          if (++rounds_ > most_steps) // empty rounds add no step
            refuse(one.line);
          add_all(one.body);
        }
      } else if (one.kind == step_kind::swarm) {
        add_swarm(one);
      } else if (one.kind == step_kind::liveness) {
        add_liveness(one);
      } else {
        add(one);
      }
    }
  }

  void act(unsigned line, action drawn) {
    step fresh;
    fresh.kind = step_kind::act;
    fresh.line = line;
    fresh.act = std::move(drawn);
    fresh.act.line = line;
    fresh.act.drawn = true;
    add(std::move(fresh));
  }

  void pause(unsigned line, milliseconds time) {
    step fresh;
    fresh.kind = step_kind::wait;
    fresh.time = time;
    fresh.line = line;
    add(std::move(fresh));
  }

  target draw_target() {
    static constexpr target_kind kinds[] = {target_kind::active, target_kind::active, target_kind::passive,
                                            target_kind::any, target_kind::minority};
    return {.kind = kinds[dice_.below(std::size(kinds))]};
  }

  /// One period in four has no fault. Every fourth of the others has two.
  void add_swarm(const step& from) {
    const auto& swarm = from.swarm;
    milliseconds spent{0};
    while (spent < swarm.length) {
      const unsigned faults = dice_.below(4) == 0 ? 0 : dice_.below(4) == 0 ? 2 : 1;
      for (unsigned i = 0; i < faults; ++i)
        start_fault(from.line, swarm.faults[dice_.below(swarm.faults.size())]);
      const auto hold = dice_.between(swarm.shortest, swarm.longest);
      pause(from.line, hold);
      spent += hold;
      act(from.line, {.what = action_kind::heal});
      act(from.line, {.what = action_kind::resume, .who = {.kind = target_kind::all}});
      if (std::ranges::count(swarm.faults, "slow-disk") + std::ranges::count(swarm.faults, "fail-disk") > 0)
        act(from.line, {.what = action_kind::mend_disk, .who = {.kind = target_kind::all}});
      if (std::ranges::count(swarm.faults, "fill") > 0)
        act(from.line, {.what = action_kind::empty, .who = {.kind = target_kind::all}});
      if (dice_.below(4) != 0)
        act(from.line, {.what = action_kind::start, .who = {.kind = target_kind::down}});
      const auto rest = dice_.between(swarm.shortest, swarm.longest);
      pause(from.line, rest);
      spent += rest;
    }
    act(from.line, {.what = action_kind::start, .who = {.kind = target_kind::down}});
  }

  /// Two to four faults pile up, because none of them ends before the next begins.
  void add_liveness(const step& from) {
    const auto& drawn = from.swarm.faults;
    for (auto left = drawn.empty() ? 0 : 2 + dice_.below(3); left > 0; --left) {
      start_fault(from.line, drawn[dice_.below(drawn.size())]);
      pause(from.line, dice_.between(milliseconds{0}, milliseconds{800}));
    }
    add(from);
  }

  milliseconds draw_clock_error() {
    const std::chrono::hours error(1 + dice_.below(most_wrong_hours));
    return dice_.below(2) == 0 ? error : -error;
  }

  void start_fault(unsigned line, const std::string& fault) {
    static constexpr const char* shapes[] = {"halves", "ring", "bridge"};
    const auto who = draw_target();
    if (fault == "kill" || fault == "term" || fault == "pause" || fault == "isolate" || fault == "power-cut" ||
        harms_guard(find_swarm_action(fault)))
      act(line, {.what = find_action(fault)->what,
                 .who = dice_.below(16) == 0 ? target{.kind = target_kind::all} : who});
    else if (fault == "cut" || fault == "block")
      act(line, {.what = find_action(fault)->what, .who = who, .other = {.kind = target_kind::any}});
    else if (fault == "partition")
      act(line, {.what = action_kind::partition, .word = shapes[dice_.below(3)]});
    else if (fault == "lose")
      act(line,
          {.what = action_kind::lose, .who = who, .amount = static_cast<unsigned>(10 + dice_.below(40))});
    else if (fault == "reset" || fault == "fail-disk" || fault == "fill")
      act(line, {.what = find_action(fault)->what, .who = who});
    else if (fault == "delay" || fault == "stall" || fault == "slow-disk") // from 1 ms to 4 s, each scale as often
      act(line, {.what = find_action(fault)->what,
                 .who = who,
                 .time = dice_.between(milliseconds{1}, milliseconds{8 << dice_.below(fault == "delay" ? 6 : 10)})});
    else if (fault == "clock")
      act(line, {.what = action_kind::clock, .who = who, .time = dice_.between(-clock_jump, clock_jump)});
    else if (fault == "wrong-clock")
      act(line, {.what = action_kind::clock, .who = who, .time = draw_clock_error()});
    else if (fault == "transfer")
      act(line, {.what = action_kind::transfer});
    else if (grown_ == 0) {
      act(line, {.what = action_kind::add});
      ++grown_;
    } else {
      act(line, {.what = action_kind::remove, .who = {.kind = target_kind::passive}});
      --grown_;
    }
  }

  const scenario* all_ = nullptr;
  dice dice_;
  std::vector<step> out_;
  std::size_t rounds_ = 0;
  unsigned grown_ = 0; ///< a swarm keeps the membership at its size or one more
};

bool acts(const std::vector<step>& steps, action_kind what) {
  return acts(steps, [what](action_kind done) { return done == what; });
}

} // namespace

bool acts(const std::vector<step>& steps, const std::function<bool(action_kind)>& wanted) {
  return std::any_of(steps.begin(), steps.end(), [&](const step& one) {
    return (one.kind == step_kind::act && wanted(one.act.what)) ||
           std::any_of(one.swarm.faults.begin(), one.swarm.faults.end(),
                       [&](const auto& fault) { return wanted(find_swarm_action(fault)); }) ||
           acts(one.body, wanted);
  });
}

std::vector<step> program_steps(const std::vector<step>& steps) {
  std::vector<step> out;
  for (const auto& one : steps) {
    if (!one.command.empty())
      out.push_back(one);
    std::ranges::move(program_steps(one.body), std::back_inserter(out));
  }
  return out;
}

bool forces_promotion(const std::vector<step>& steps) {
  return std::any_of(steps.begin(), steps.end(), [](const step& one) {
    return (one.kind == step_kind::act && one.act.what == action_kind::promote && !one.act.word.empty()) ||
           forces_promotion(one.body);
  });
}

bool enforces_reports(const scenario& what) {
  return what.trusting.any() || std::ranges::any_of(what.expectations, [](const expectation& one) {
           return one.kind == expectation_kind::true_reports ||
                  (one.kind == expectation_kind::violation &&
                   (one.word == "no-false-blame" || one.word == "no-silence" || one.word == "agreement"));
         });
}

std::vector<step> make_plan(const scenario& what, std::uint64_t seed) {
  return planner{seed}.run(what);
}

milliseconds shortest_time(const std::vector<step>& plan) {
  milliseconds out{0};
  for (const auto& one : plan) {
    if (one.kind == step_kind::wait)
      out += one.time;
    else if (one.kind == step_kind::at)
      out = std::max(out, one.time);
  }
  return out;
}

std::string obstacle_to_simulation(const scenario& what) {
  if (what.cluster.virtual_ip)
    return "a virtual IP needs the kernel's interfaces and timing";
  if (const auto programs = program_steps(what.steps); !programs.empty())
    return std::string(programs.front().kind == step_kind::run ? "'run'" : "'client'") + " in line " + std::to_string(programs.front().line) +
           " starts a program that would not follow the virtual clock and network";
  for (const auto& row : action_words()) {
    if (!acts(what.steps, row.what))
      continue;
    const auto word = "'" + std::string(row.word) + "' ";
    if (needs_frames(row.what))
      return word + "acts on packets, and the simulated network has only streams";
    if (row.what == action_kind::freeze || row.what == action_kind::starve)
      return word + "needs the kernel's scheduler; use 'pause' or 'stall'";
  }
  return {};
}

std::string missing_for(const scenario& what, const abilities& have) {
  const auto& steps = what.steps;
  if (!what.cluster.unsafe.empty() && !have.unsafe_daemon)
    return "needs the daemon with injected bugs (meson option unsafe_faults; --unsafe-daemon)";
  if (!have.previous_daemon && acts(steps, is_upgrade_step))
    return "an upgrade needs --previous, with the holdfastd that the members start on";
  if (have.simulation) {
    const auto obstacle = obstacle_to_simulation(what);
    return obstacle.empty() ? "" : "cannot be simulated: " + obstacle;
  }
  if (acts(steps, action_kind::stall))
    return "'stall' needs --simulate";
  if (what.cluster.disk == disk_kind::small && acts(steps, action_kind::power_cut))
    return "'power-cut' on 'disk small' needs --simulate";
  if (!have.root) {
    if (what.cluster.place == place_kind::namespaces)
      return "network namespaces need root";
    if (what.cluster.disk != disk_kind::plain)
      return "a disk of its own for each member needs root";
    for (const auto& row : action_words()) {
      if (row.root && acts(steps, row.what))
        return "'" + std::string(row.word) + "' needs root";
    }
  }
  if (!have.strace && (acts(steps, action_kind::slow_disk) || acts(steps, action_kind::fail_disk)))
    return "needs the program strace";
  if (!have.clock_shift && acts(steps, action_kind::clock))
    return "needs clock_shift.so beside holdfast-chaos";
  if (!have.cgroups && (acts(steps, action_kind::freeze) || acts(steps, action_kind::starve)))
    return "needs writable cgroups";
  return {};
}

} // namespace holdfast::chaos
