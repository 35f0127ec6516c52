// Applies the memory and disk space of this host to the policy for space.
#pragma once

#include "store/space/capacity.hpp"
#include "tools/holdfastd/settings.hpp"

#include <functional>

namespace holdfast::daemon {

/// `wal` is the directory of the log. Also adapts the allocator to little memory.
[[nodiscard]] space::tracker_ptr make_space_tracker(const settings& options, const std::string& wal);
/// For transfer_config::log_reserve.
[[nodiscard]] std::function<std::uint64_t(std::uint64_t)> log_reserve_of(space::tracker_ptr tracker,
                                                                         const std::string& wal);

} // namespace holdfast::daemon
