// Dates and times as users write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace holdfast::util {

struct timestamp {
  std::int64_t seconds = 0; ///< since the Unix epoch; without a zone, as if the text were UTC
  std::int32_t nanoseconds = 0;
  bool has_zone = false;
  bool rfc3339 = false; ///< the text is in the strict form that Go clients can read
};

/// YYYY-MM-DD[(T| )hh:mm[:ss[.fraction]]][ ][Z|UTC|GMT|±hh[[:]mm]], in any letter case. Pure.
[[nodiscard]] std::optional<timestamp> parse_timestamp(std::string_view text);

/// Milliseconds since the Unix epoch. A time without a zone is local time, and gives nothing if a daylight saving
/// change skips or repeats it. May read the time zone database.
[[nodiscard]] std::optional<std::int64_t> to_unix_ms(const timestamp& time);

} // namespace holdfast::util
