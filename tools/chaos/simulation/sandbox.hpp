// Starts a simulation in namespaces of its own, so that process IDs, paths, ports and free space are the same in every run.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace holdfast::chaos::simulation {

/// Inside the simulation: where the run keeps its logs and disks.
inline constexpr const char* run_path = "/run/holdfast-chaos/run";
inline constexpr const char* scenario_path = "/run/holdfast-chaos/scenario";
inline constexpr int unavailable = 77; ///< exit status

struct sandbox {
  std::uint64_t seed = 1;
  /// Names below home_path, and the files that they are links to. One of them must be the library.
  std::map<std::string, std::filesystem::path> links;
  std::string scenario;             ///< the text to store at scenario_path
  std::vector<std::string> command; ///< of the first process
  std::filesystem::path output;     ///< gets a copy of run_path
  bool keeps_passed_run = false;
};

/// Returns the exit status of the command, 1 if the simulation hangs, or `unavailable`. The calling process must have one thread,
/// and can do nothing else afterwards.
[[nodiscard]] int run_in_sandbox(const sandbox& what);

} // namespace holdfast::chaos::simulation
