// UTF-8 and character classes as Go defines them. Strings may hold invalid UTF-8.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::gotemplate {

inline constexpr char32_t replacement_rune = 0xFFFD;
inline constexpr char32_t max_rune = 0x10FFFF;

struct decoded_rune {
  char32_t rune;
  std::size_t size; ///< In bytes.

  /// An invalid byte decodes as U+FFFD with size 1.
  [[nodiscard]] bool invalid() const noexcept { return rune == replacement_rune && size == 1; }
};

/// The text must not be empty.
[[nodiscard]] decoded_rune first_rune(std::string_view text);
[[nodiscard]] decoded_rune last_rune(std::string_view text);
/// Encodes surrogates and numbers out of range as U+FFFD.
[[nodiscard]] std::string encode_rune(char32_t rune);
[[nodiscard]] std::size_t count_runes(std::string_view text);

/// Calls `visit` with each decoded rune and its bytes.
template <class Visitor>
void for_each_rune(std::string_view text, Visitor visit) {
  while (!text.empty()) {
    const decoded_rune next = first_rune(text);
    visit(next, text.substr(0, next.size));
    text.remove_prefix(next.size);
  }
}

[[nodiscard]] bool is_valid_rune(char32_t rune);
[[nodiscard]] bool is_letter(char32_t rune);
[[nodiscard]] bool is_digit(char32_t rune);
[[nodiscard]] bool is_upper(char32_t rune);
[[nodiscard]] bool is_lower(char32_t rune);
[[nodiscard]] bool is_punctuation(char32_t rune);
[[nodiscard]] bool is_space(char32_t rune);
[[nodiscard]] bool is_printable(char32_t rune);
[[nodiscard]] char32_t to_upper(char32_t rune);
[[nodiscard]] char32_t to_lower(char32_t rune);
[[nodiscard]] char32_t to_title(char32_t rune);

/// The digits of a number, padded with zeros to `min_digits`.
[[nodiscard]] std::string to_digits(std::uint64_t number, int base, std::size_t min_digits = 1,
                                    bool upper = false);

} // namespace holdfast::gotemplate
