// Durations in requests (contract §1.2): util::parse_duration, up to 100 years. Pure; any thread.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace holdfast::api {

/// Nothing when the text is not of that form, is negative, or is longer than 100 years.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_span(std::string_view text,
                                                                 std::chrono::nanoseconds default_unit);

} // namespace holdfast::api
