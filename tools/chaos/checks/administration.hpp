// Checks that an administrative command that reported success was done. Pure.
#pragma once

#include "tools/chaos/client/history.hpp"
#include "tools/chaos/scenario/scenario.hpp"

#include <string>
#include <vector>

namespace holdfast::chaos {

struct admin_operation {
  admin_command command = admin_command::transfer;
  unsigned member = 0; ///< whom it concerns
  std::int64_t called = 0;
  std::int64_t finished = 0; ///< after the look at its effect
  bool succeeded = false;
  std::string response;
  std::string
      contradiction; ///< what the cluster showed directly after a success; empty: the effect, or nothing
};

/// A command that failed or got no response may still take effect for so long, because its intent is saved.
inline constexpr std::int64_t failed_command_lingers = 60'000'000'000;

/// One line for each contradiction that no concurrent command explains.
[[nodiscard]] std::vector<std::string> check_administration(const std::vector<admin_operation>& all);

} // namespace holdfast::chaos
