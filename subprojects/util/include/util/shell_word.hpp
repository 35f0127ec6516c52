// Quotes names and paths for the commands that messages print. Pure. Header only, because the static agent uses it.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace holdfast::util {

/// One quoted word of a shell. Text with control characters gets the form $'…', because messages cannot hold those.
[[nodiscard]] inline std::string shell_quoted(std::string_view text) {
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  const bool escapes = std::ranges::any_of(text, is_control);
  std::string out = escapes ? "$'" : "'";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (escapes && (is_control(byte) || c == '\\' || c == '\''))
      out += {'\\', static_cast<char>('0' + byte / 64), static_cast<char>('0' + byte / 8 % 8),
              static_cast<char>('0' + byte % 8)};
    else
      out += c == '\'' ? std::string_view(R"('\'')") : std::string_view(&c, 1);
  }
  return out + "'";
}

/// The same, without quotes where the shell needs none.
[[nodiscard]] inline std::string shell_word(std::string_view text) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._+:@-";
  const bool is_plain = !text.empty() && text.find_first_not_of(plain) == std::string_view::npos;
  return is_plain ? std::string(text) : shell_quoted(text);
}

/// shell_word() for the first operand of a command, which must not be taken for an option. No option may follow it.
[[nodiscard]] inline std::string shell_operand(std::string_view text) {
  return (text.starts_with('-') ? "-- " : "") + shell_word(text);
}

} // namespace holdfast::util
