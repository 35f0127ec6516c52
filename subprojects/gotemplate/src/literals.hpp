// Go's syntax for numbers, strings and characters. Each function returns nullopt for invalid input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::gotemplate {

/// Without a sign. Accepts base prefixes and underscores.
[[nodiscard]] std::optional<std::uint64_t> parse_unsigned(std::string_view text);
[[nodiscard]] std::optional<std::int64_t> parse_integer(std::string_view text);
/// Accepts decimal and hexadecimal notation, "inf" and "nan". Overflow is invalid.
[[nodiscard]] std::optional<double> parse_float(std::string_view text);
/// The text includes its double quotes or backquotes.
[[nodiscard]] std::optional<std::string> parse_string(std::string_view text);
/// The text includes its single quotes.
[[nodiscard]] std::optional<char32_t> parse_character(std::string_view text);

} // namespace holdfast::gotemplate
