// Compares the members' times of day. An offset is a member's clock minus that of the member that measures. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>
#include <string>

namespace holdfast::msg {

/// Beyond this difference, members disagree too much on which tokens have expired. Kerberos has the same default.
inline constexpr std::chrono::minutes clock_limit{5};

[[nodiscard]] inline bool exceeds_clock_limit(std::chrono::milliseconds difference) {
  return std::chrono::abs(difference) > clock_limit;
}

/// How far `subject` is ahead of the nearest clock of a majority that lies beyond the limit on one side of it; negative if it
/// is behind. `offsets` has those of the `voters` that could be measured. The median clock is never outvoted.
[[nodiscard]] inline std::optional<std::chrono::milliseconds>
outvoted_by(std::chrono::milliseconds subject, std::span<const std::chrono::milliseconds> offsets,
            std::size_t voters) {
  for (const int side : {1, -1}) {
    std::size_t count = 0;
    auto nearest = std::chrono::milliseconds::max();
    for (const auto other : offsets) {
      if (const auto distance = side * (subject - other); distance > clock_limit) {
        ++count;
        nearest = std::min(nearest, distance);
      }
    }
    if (count * 2 > voters)
      return side * nearest;
  }
  return std::nullopt;
}

/// "its clock is 120 min ahead of", for a difference beyond the limit.
[[nodiscard]] inline std::string describe_clock(std::chrono::milliseconds ahead) {
  const auto minutes = std::chrono::round<std::chrono::minutes>(std::chrono::abs(ahead));
  return "its clock is " + std::to_string(minutes.count()) +
         (ahead.count() > 0 ? " min ahead of" : " min behind");
}

} // namespace holdfast::msg
