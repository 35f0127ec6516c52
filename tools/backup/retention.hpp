// Applies --keep to a backup folder. Blocking; the caller holds the folder's lock and copies no content meanwhile.
#pragma once

#include "tools/backup/backup_folder.hpp"

#include <string>
#include <vector>

namespace holdfast::cli {

/// Expires the states that were superseded before `horizon_ms` (Unix time) and deletes the runs and content that only they
/// need. The newest state never expires. Saves `record` before it deletes anything. Returns a line for each expired range.
[[nodiscard]] std::vector<std::string> expire_backup(const std::string& folder, backup_record& record,
                                                     std::uint64_t horizon_ms);

} // namespace holdfast::cli
