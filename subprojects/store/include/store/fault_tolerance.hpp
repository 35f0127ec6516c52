// What a cluster's size means for its operators (PRE-14, C-13). Pure; any thread.
#pragma once

#include <cstddef>
#include <string>

namespace holdfast::msg {

/// How many voting members may fail at once.
[[nodiscard]] constexpr std::size_t tolerated_failures(std::size_t voters) {
  return voters == 0 ? 0 : (voters - 1) / 2;
}

/// What a cluster of that size does not stand; empty for an odd count of three or more.
[[nodiscard]] inline std::string size_warning(std::size_t voters) {
  const auto count = std::to_string(voters);
  if (voters < 3)
    return "Not fault tolerant: " + count + (voters == 1 ? " voting member" : " voting members") +
           ", automatic failover needs at least 3";
  if (voters % 2 == 0)
    return "An even number of voting members (" + count + ") tolerates no more failures than " +
           std::to_string(voters - 1);
  return {};
}

} // namespace holdfast::msg
