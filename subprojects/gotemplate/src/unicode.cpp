#include "unicode.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <cassert>
#include <charconv>

namespace holdfast::gotemplate {
namespace {

bool in_categories(char32_t rune, utf8proc_category_t first, utf8proc_category_t last) {
  if (rune > max_rune)
    return false;
  const auto category = utf8proc_category(static_cast<utf8proc_int32_t>(rune));
  return category >= first && category <= last;
}

/// utf8proc maps it to U+1E9E, whereas Unicode's simple case mapping leaves it unchanged.
constexpr char32_t sharp_s = 0xDF;

} // namespace

decoded_rune first_rune(std::string_view text) {
  assert(!text.empty());
  const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  if (bytes[0] < 0x80)
    return {bytes[0], 1};
  utf8proc_int32_t rune = 0;
  const auto size = utf8proc_iterate(bytes, std::ssize(text), &rune);
  if (size < 0)
    return {replacement_rune, 1};
  return {static_cast<char32_t>(rune), static_cast<std::size_t>(size)};
}

decoded_rune last_rune(std::string_view text) {
  assert(!text.empty());
  for (std::size_t size = 1; size <= std::min<std::size_t>(4, text.size()); ++size)
    if (const auto last = first_rune(text.substr(text.size() - size)); !last.invalid() && last.size == size)
      return last;
  return {replacement_rune, 1};
}

std::string encode_rune(char32_t rune) {
  utf8proc_uint8_t bytes[4];
  const auto size = utf8proc_encode_char(
      static_cast<utf8proc_int32_t>(is_valid_rune(rune) ? rune : replacement_rune), bytes);
  return {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)};
}

std::size_t count_runes(std::string_view text) {
  std::size_t count = 0;
  for_each_rune(text, [&](decoded_rune, std::string_view) { ++count; });
  return count;
}

bool is_valid_rune(char32_t rune) {
  return rune <= max_rune && (rune < 0xD800 || rune > 0xDFFF);
}
bool is_letter(char32_t rune) {
  return in_categories(rune, UTF8PROC_CATEGORY_LU, UTF8PROC_CATEGORY_LO);
}
bool is_digit(char32_t rune) {
  return in_categories(rune, UTF8PROC_CATEGORY_ND, UTF8PROC_CATEGORY_ND);
}
bool is_upper(char32_t rune) {
  return in_categories(rune, UTF8PROC_CATEGORY_LU, UTF8PROC_CATEGORY_LU);
}
bool is_lower(char32_t rune) {
  return in_categories(rune, UTF8PROC_CATEGORY_LL, UTF8PROC_CATEGORY_LL);
}
bool is_punctuation(char32_t rune) {
  return in_categories(rune, UTF8PROC_CATEGORY_PC, UTF8PROC_CATEGORY_PO);
}

bool is_space(char32_t rune) {
  return (rune >= '\t' && rune <= '\r') || rune == 0x85 ||
         in_categories(rune, UTF8PROC_CATEGORY_ZS, UTF8PROC_CATEGORY_ZP);
}

bool is_printable(char32_t rune) {
  return rune == ' ' || in_categories(rune, UTF8PROC_CATEGORY_LU, UTF8PROC_CATEGORY_SO);
}

char32_t to_upper(char32_t rune) {
  return rune == sharp_s ? rune
                         : static_cast<char32_t>(utf8proc_toupper(static_cast<utf8proc_int32_t>(rune)));
}

char32_t to_lower(char32_t rune) {
  return static_cast<char32_t>(utf8proc_tolower(static_cast<utf8proc_int32_t>(rune)));
}

char32_t to_title(char32_t rune) {
  return rune == sharp_s ? rune
                         : static_cast<char32_t>(utf8proc_totitle(static_cast<utf8proc_int32_t>(rune)));
}

std::string to_digits(std::uint64_t number, int base, std::size_t min_digits, bool upper) {
  char digits[64];
  std::string text(digits, std::to_chars(digits, std::end(digits), number, base).ptr);
  if (upper)
    for (char& digit : text)
      digit = digit >= 'a' ? static_cast<char>(digit - 'a' + 'A') : digit;
  if (text.size() < min_digits)
    text.insert(0, min_digits - text.size(), '0');
  return text;
}

} // namespace holdfast::gotemplate
