// Booleans, durations and sizes as users write them. Letter case and surrounding white space are ignored. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::util {

/// Changes ASCII letters only.
[[nodiscard]] std::string to_lower(std::string_view text);
[[nodiscard]] bool equal_ignoring_case(std::string_view a, std::string_view b);
[[nodiscard]] std::string_view trim(std::string_view text);

/// true, t, yes, y, on, 1 and their opposites.
[[nodiscard]] std::optional<bool> parse_bool(std::string_view text);

/// "250ms", "1.5 hours", "1h30m", or "never" (100 years). A month has 30 days and a year 365.
/// A bare number counts in `default_unit`, and is refused if that is zero.
/// The result is capped at 200 years, so that adding it to a clock cannot overflow.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_duration(std::string_view text,
                                                                     std::chrono::nanoseconds default_unit);

/// In bytes. As in GNU coreutils, "G" and "GiB" are powers of 1024, and "GB" is a power of 1000.
[[nodiscard]] std::optional<std::uint64_t> parse_size(std::string_view text);

} // namespace holdfast::util
