// Loads backup.json, and derives it from the runs if it is missing, corrupt or of format 1. Blocking; changes nothing.
#pragma once

#include "tools/backup/backup_folder.hpp"

#include <string>

namespace holdfast::cli {

struct backup_index {
  backup_record
      record; ///< in the newest format. No runs: the folder is new. No cluster id: backup.json was lost
  std::string problem;      ///< why it had to be rebuilt
  bool is_format_1 = false; ///< on disk. That format does not record which content the server had deleted
};

/// Throws folder_failure for a newer format.
[[nodiscard]] backup_index load_backup_index(const std::string& folder);
/// The same, but a folder without runs is a failure.
[[nodiscard]] backup_index require_backup_index(const std::string& folder);

/// Whether two runs have different states at the last index that both can read. False if they do not overlap.
[[nodiscard]] bool runs_diverge(const std::string& folder, const backup_run& one, const backup_run& other);

} // namespace holdfast::cli
