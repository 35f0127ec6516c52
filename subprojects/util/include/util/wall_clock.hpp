// The time of day, as log entries, records and answers carry it. Any thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace holdfast::msg {

/// Milliseconds since 1970, UTC.
[[nodiscard]] inline std::int64_t wall_ms() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
}

} // namespace holdfast::msg
