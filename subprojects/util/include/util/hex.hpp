// Bytes as hexadecimal text. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace holdfast::msg {

/// The value of one digit of either case; -1 when it is none.
[[nodiscard]] constexpr int hex_value(char c) {
  if (c >= '0' && c <= '9')
    return c - '0';
  if (c >= 'a' && c <= 'f')
    return c - 'a' + 10;
  if (c >= 'A' && c <= 'F')
    return c - 'A' + 10;
  return -1;
}

/// Two lower-case digits a byte.
[[nodiscard]] std::string to_hex(std::span<const std::uint8_t> bytes);
[[nodiscard]] std::string to_hex(std::string_view bytes);
/// Nothing unless the text is an even number of digits.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);

} // namespace holdfast::msg
