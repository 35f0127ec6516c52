// One run of one scenario: cluster up, load on, plan carried out, everything healed, read back and judged.
#pragma once

#include "tools/chaos/checks/judge.hpp"
#include "tools/chaos/simulation/world.hpp"

#include <filesystem>
#include <string>

namespace holdfast::chaos {

struct run_options {
  std::string daemon;
  std::string unsafe_daemon;
  std::string disk_program; ///< see disk_setup::program
  std::string clock_shift;  ///< see cluster_config
  std::uint64_t seed = 1;
  std::filesystem::path folder; ///< of this run; logs, disks, reports
  bool follow = false;          ///< print events as they happen
  time_bounds times = time_bounds::enforced;
  std::string cli{}; ///< the holdfast whose `status` is checked; empty: none
  simulation::world* simulated = nullptr; ///< null in a real run
  std::string previous_daemon{};          ///< the members start on it; empty: on `daemon`
  std::string backup{};                   ///< the data with which they start; empty: none
  std::string recovery_key{};
};

struct run_outcome {
  scenario what;
  std::uint64_t seed = 1;
  run_record record;
  judged verdict;
  std::string error;   ///< the run could not be carried out
  std::string missing; ///< what the daemon cannot do and the scenario is about; then nothing was judged
  std::string restored{}; ///< what the backup held
  [[nodiscard]] bool passed() const { return error.empty() && verdict.passed; }
};

/// Runs to the end on the calling thread and throws nothing. Scenarios with namespaces leave the thread in
/// another network or mount namespace, so a process can do one run only.
[[nodiscard]] run_outcome run_scenario(const scenario& what, const run_options& options);

} // namespace holdfast::chaos
