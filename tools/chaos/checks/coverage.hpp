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

/// Sets check_result::lacks where the run gave a checker nothing that it could have found wrong. `members`: how many were read back.
void mark_inconclusive(judged& verdict, const scenario& what, const run_record& run, std::size_t members);

/// By fault_name(), of those that took effect.
[[nodiscard]] std::map<std::string, std::size_t> count_faults(const run_record& run);

} // namespace holdfast::chaos
