// Applies the memory and disk space of this host to the policy for space.
#pragma once

#include "store/space/capacity.hpp"
#include "tools/holdfastd/settings.hpp"
#include "util/file_systems.hpp"

#include <functional>

namespace holdfast::daemon {

/// Also adapts the allocator to little memory. Blocks.
[[nodiscard]] space::tracker_ptr make_space_tracker(const settings& options, const std::string& root,
                                                    const std::string& wal);
/// For transfer_config::log_reserve.
[[nodiscard]] std::function<std::uint64_t(util::volume, std::uint64_t)>
log_reserve_of(space::tracker_ptr tracker, const std::string& wal);

} // namespace holdfast::daemon
