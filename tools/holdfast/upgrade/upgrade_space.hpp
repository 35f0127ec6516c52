// Whether the data of a member will fit the limits of the release that it is upgraded to (docs/operate/sizing.md).
#pragma once

#include "tools/holdfast/upgrade/upgrade_plan.hpp"

#include <optional>
#include <string_view>

namespace holdfast::cli {

struct space_forecast {
  std::string obstacle{}; ///< why writes would stop; may be empty
  std::string doubt{};    ///< what the operator must check instead; may be empty
};

/// For a member of a release before 0.5.0, which has no limit and reports no memory. `metrics` is its text in Prometheus's
/// format, and `memory` what it may use, if that is known. Pure.
[[nodiscard]] space_forecast forecast_space(const upgrade_member& member, std::string_view metrics,
                                            std::optional<std::uint64_t> memory);

/// What the member may use, if it runs on this host.
[[nodiscard]] std::optional<std::uint64_t> local_memory_of(const upgrade_member& member);

/// Why a member that reports its space has no room for writes; empty if it has.
[[nodiscard]] std::string lack_of_space(const upgrade_member& member);

} // namespace holdfast::cli
