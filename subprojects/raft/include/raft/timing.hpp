// Timing presets. The daemon and the simulator both take them from here.
#pragma once

#include <raft/limits.hpp>

#include <string_view>

namespace holdfast::raft {

struct timing {
  std::string_view name;
  std::chrono::milliseconds heartbeat;
  std::chrono::milliseconds election_timeout; ///< the shortest; the longest is twice this
  std::chrono::milliseconds lease;
};

/// The preset "lan", "default" or "wan"; null for any other name.
[[nodiscard]] const timing* find_timing(std::string_view name);

/// `base`, which has the default timeouts, with all of them adapted to `chosen`.
[[nodiscard]] limits with_timing(limits base, const timing& chosen);

} // namespace holdfast::raft
