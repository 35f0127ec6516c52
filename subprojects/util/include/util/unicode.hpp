// Unicode properties of UTF-8 text, independent of the locale. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::util {

/// Removes the first character from `text`, which is not empty. An invalid byte is removed and gives nothing.
std::optional<char32_t> take_code_point(std::string_view& text);
[[nodiscard]] std::string encode_utf8(char32_t code_point);

/// C0, DEL, C1, line separators and bidirectional controls: characters that a terminal acts on.
[[nodiscard]] bool is_control(char32_t code_point);
/// Writes each byte of control characters and of invalid UTF-8 as \xNN. ASCII characters in `keep` stay.
[[nodiscard]] std::string escape_controls(std::string_view text, std::string_view keep = {});

/// In terminal columns.
[[nodiscard]] std::size_t display_width(std::string_view text);
/// The longest prefix of whole characters that fits into `columns`.
[[nodiscard]] std::string_view truncate_to_width(std::string_view text, std::size_t columns);

/// Normalization form C. Invalid UTF-8 is returned unchanged.
[[nodiscard]] std::string to_nfc(std::string_view text);

} // namespace holdfast::util
