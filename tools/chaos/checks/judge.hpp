// All checkers over one finished run. The files and the logs are read; nothing else is touched.
#pragma once

#include "tools/chaos/checks/files.hpp"
#include "tools/chaos/scenario/plan.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace holdfast::chaos {

/// What a member showed when all faults were healed and the cluster was at rest.
struct member_state {
  unsigned number = 0;
  std::filesystem::path wal;
  std::filesystem::path log;
  std::vector<std::uint64_t> set; ///< read from this member alone
  std::vector<std::uint64_t> list;
  std::string chain; ///< digest of its log at the common index
  std::string state; ///< hash of what it has applied, with the index
  bool reached = false;
  member_files files;
};

struct check_result {
  std::string name; ///< linearizable, no-lost-write, …
  bool passed = true;
  std::string summary;              ///< one line
  std::vector<std::string> details; ///< violations, one line each; warnings, if it has passed
  std::optional<std::int64_t> at{}; ///< the moment of the first violation that has one
  std::string lacks{};              ///< why it saw too little to call the run good

  [[nodiscard]] bool is_inconclusive() const { return passed && details.empty() && !lacks.empty(); }
};

/// It has passed if there is no violation.
[[nodiscard]] check_result finish(std::string name, std::string summary, std::vector<std::string> violations);

/// Whether a missed time bound fails the run, or is reported and fails it only at `hang_deadline`.
enum class time_bounds : std::uint8_t { enforced, reported };
inline constexpr milliseconds hang_deadline{120'000};

/// A measured time beside its bound.
struct time_figure {
  std::string name;
  std::chrono::nanoseconds took{};
  milliseconds bound{};
};

/// Checks that were left out, wholly or in part.
struct skipped_check {
  std::string names;
  std::string reason;
};

struct judged {
  std::vector<check_result> checks;
  bool passed = true; ///< with a `violation` expected: the checker caught it
  std::vector<failover> failovers;
  std::vector<time_figure> figures; ///< only with time_bounds::reported
  std::vector<skipped_check> skipped{};
};

/// Names of files in the folders that are not there or differ from the first folder's; empty when all are
/// equal. `newest_only`: of each folder, only the newest generation counts.
[[nodiscard]] std::vector<std::string> compare_folders(const std::vector<std::filesystem::path>& folders, bool newest_only = false);

/// `rehearsed`: the checks of an upgrade and of the user's programs.
[[nodiscard]] judged judge(const scenario& what, const run_record& run,
                           const std::vector<member_state>& members, const std::vector<std::string>& troubles,
                           time_bounds times = time_bounds::enforced, const std::vector<check_result>& rehearsed = {});

} // namespace holdfast::chaos
