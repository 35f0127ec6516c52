// Compares what `holdfast status` says with what the cluster does. Pure.
#pragma once

#include "tools/chaos/checks/health.hpp"

#include <string>
#include <vector>

namespace holdfast::chaos {

struct status_sample {
  int exit_code = 0;
  std::string output;
  bool writes_work = false; ///< a write just before and one just after had this outcome
  unsigned true_tolerance = 0;
  std::vector<unsigned> wrong_clocks{}; ///< members that a finding must name
};

struct status_record {
  std::size_t samples = 0;
  std::vector<std::string> violations;
  std::size_t phases = 0; ///< between two steps
  std::size_t checked_phases = 0;
};

/// The most members that can fail, whichever they are, while one that is no observer still reaches a majority.
[[nodiscard]] unsigned true_tolerance(cluster_health truth);

/// What is untrue in the report; empty if nothing is.
[[nodiscard]] std::string status_defect(const status_sample& sample);

} // namespace holdfast::chaos
