// Chooses the branch, run and index that a restore target means. Blocking; changes nothing.
#pragma once

#include "tools/backup/log_replay.hpp"

#include <string>
#include <vector>

namespace holdfast::cli {

struct restore_point {
  backup_run run;
  replayed_log log;
  std::vector<std::string> warnings{};
};

/// Throws failure if the folder lacks the target. `partial` accepts the last readable state before corruption, and the end of
/// a log that was not confirmed as current.
[[nodiscard]] restore_point find_restore_point(const std::string& folder, const backup_record& record,
                                               const restore_target& to, bool partial);

} // namespace holdfast::cli
