// Times in reports. All are seconds since the load began. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::chaos {

/// "12.345 s", for nanoseconds of now_ns().
[[nodiscard]] std::string instant(std::int64_t at);
/// With microseconds, where the order of two requests matters.
[[nodiscard]] std::string precise_instant(std::int64_t at);
/// The first time in `text` that one of these two functions has written.
[[nodiscard]] std::optional<std::int64_t> instant_in(std::string_view text);

} // namespace holdfast::chaos
