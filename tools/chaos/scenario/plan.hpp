// Turns a scenario and a seed into the list of steps, one after the other. Pure.
#pragma once

#include "tools/chaos/scenario/scenario.hpp"

#include <functional>

namespace holdfast::chaos {

/// Repeats are written out and swarms drawn, so that only the other kinds of step remain. The same scenario
/// and seed give the same plan on every machine. Throws scenario_error when it would have more than 100,000
/// steps.
[[nodiscard]] std::vector<step> make_plan(const scenario& what, std::uint64_t seed);

/// The shortest time that the plan can take: its own pauses. The time of actions and of waiting for
/// conditions is added to it.
[[nodiscard]] milliseconds shortest_time(const std::vector<step>& plan);

/// True when a step does a wanted action, at any depth.
[[nodiscard]] bool acts(const std::vector<step>& steps, const std::function<bool(action_kind)>& wanted);

/// The steps `run` and `client`, at any depth.
[[nodiscard]] std::vector<step> program_steps(const std::vector<step>& steps);

/// True when a standby is promoted by force, at any depth: two members may serve then, until they hear of each other.
[[nodiscard]] bool forces_promotion(const std::vector<step>& steps);

/// Whether a false, missing or contradictory finding fails the run. Otherwise it is a warning.
[[nodiscard]] bool enforces_reports(const scenario& what);

/// What the scenario needs and this runner does not have; empty when it can run. The abilities are passed in,
/// so that this stays pure.
struct abilities {
  bool root = false;
  bool unsafe_daemon = false;
  bool strace = false;
  bool clock_shift = false;
  bool cgroups = false;
  bool simulation = false; ///< it replaces root, strace and clock_shift
  bool previous_daemon = false;
};
/// Empty if the scenario can be simulated.
[[nodiscard]] std::string obstacle_to_simulation(const scenario& what);
[[nodiscard]] std::string missing_for(const scenario& what, const abilities& have);

} // namespace holdfast::chaos
