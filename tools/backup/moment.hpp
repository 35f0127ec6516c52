// Moments as people write them: "2027-01-31T12:00:00Z", or local time without a zone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::cli {

/// Milliseconds since the Unix epoch; digits beyond them are dropped. Nothing for what is no such time, and before 1970.
[[nodiscard]] std::optional<std::uint64_t> read_moment(std::string_view text);
/// In UTC, with milliseconds.
[[nodiscard]] std::string moment_text(std::uint64_t ms);

} // namespace holdfast::cli
