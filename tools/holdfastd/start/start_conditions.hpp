// What a start waits for instead of failing: mounts, disk space and addresses. Main thread; blocks.
#pragma once

#include "tools/holdfastd/base_root.hpp"
#include "tools/holdfastd/settings.hpp"
#include "util/fatal.hpp"

#include <optional>

namespace holdfast::daemon {

/// The first condition that is not met, as a temporary failure. Changes nothing on disk.
[[nodiscard]] std::optional<msg::fatal_report> unmet_start_condition(const settings& settings,
                                                                     const base_layout& layout);

/// The same for mounts only.
[[nodiscard]] std::optional<msg::fatal_report> missing_mount(const base_layout& layout);

/// Records in raft/mounts which directories are on file systems of their own, so that the next start can tell a late mount
/// from lost data. Each line is `device|bind "MOUNT POINT" "DIRECTORY"`. Returns an error, or an empty string.
[[nodiscard]] std::string record_mounts(const base_layout& layout);

/// Allocates a file in the base root, as far as there is room, that unmet_start_condition() deletes on a full disk. Unlike the
/// log's reserve it outlives the process, so that other programs cannot take its space meanwhile.
void keep_start_reserve(const base_layout& layout);

} // namespace holdfast::daemon
