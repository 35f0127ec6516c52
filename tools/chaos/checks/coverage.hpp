// What the checkers can judge of a run, and what they must leave out. Pure.
#pragma once

#include "tools/chaos/checks/judge.hpp"

namespace holdfast::chaos {

/// What happened between two unfenced intervals.
struct fenced_part {
  history registers; ///< may begin with any value that was written earlier, because a fork loses writes
  std::vector<acknowledgement> acknowledged;
  std::vector<role_sample> roles;
  std::vector<term_start> terms; ///< empty after an unfenced promotion if the logs' clocks were moved
};

/// The whole run as one part, unless it had an unfenced promotion.
[[nodiscard]] std::vector<fenced_part> fenced_parts(const run_record& run);

[[nodiscard]] std::vector<skipped_check> skipped_checks(const scenario& what, const run_record& run,
                                                        time_bounds times);

} // namespace holdfast::chaos
