#include "util/unicode.hpp"

#include <utf8proc.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <new>

namespace holdfast::util {

namespace {

const utf8proc_uint8_t* bytes_of(std::string_view text) {
  return reinterpret_cast<const utf8proc_uint8_t*>(text.data());
}

std::size_t take_width(std::string_view& text) {
  return static_cast<std::size_t>(
      utf8proc_charwidth(static_cast<utf8proc_int32_t>(take_code_point(text).value_or('?'))));
}

} // namespace

std::optional<char32_t> take_code_point(std::string_view& text) {
  utf8proc_int32_t code_point = 0;
  const auto length = utf8proc_iterate(bytes_of(text), std::ssize(text), &code_point);
  text.remove_prefix(length > 0 ? static_cast<std::size_t>(length) : 1);
  return length > 0 ? std::optional(static_cast<char32_t>(code_point)) : std::nullopt;
}

std::string encode_utf8(char32_t code_point) {
  std::array<utf8proc_uint8_t, 4> bytes{};
  const auto length = utf8proc_encode_char(static_cast<utf8proc_int32_t>(code_point), bytes.data());
  return {bytes.begin(), bytes.begin() + length};
}

bool is_control(char32_t code_point) {
  const auto within = [code_point](char32_t first, char32_t last) {
    return code_point >= first && code_point <= last;
  };
  return code_point < 0x20 || within(0x7f, 0x9f) || code_point == 0x61c || within(0x200e, 0x200f) ||
         within(0x2028, 0x202e) || within(0x2066, 0x2069);
}

std::string escape_controls(std::string_view text, std::string_view keep) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  while (!text.empty()) {
    auto character = text;
    const auto code_point = take_code_point(text);
    character.remove_suffix(text.size());
    if (!is_control(code_point.value_or(0)) || keep.find(character) != std::string_view::npos) {
      out += character;
      continue;
    }
    for (const char c : character) {
      const auto byte = static_cast<unsigned char>(c);
      out += {'\\', 'x', digits[byte >> 4U], digits[byte & 15U]};
    }
  }
  return out;
}

std::size_t display_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty())
    width += take_width(text);
  return width;
}

std::string_view truncate_to_width(std::string_view text, std::size_t columns) {
  std::size_t width = 0;
  for (auto rest = text; !rest.empty();) {
    const auto length = text.size() - rest.size();
    width += take_width(rest);
    if (width > columns)
      return text.substr(0, length);
  }
  return text;
}

std::string to_nfc(std::string_view text) {
  utf8proc_uint8_t* composed = nullptr;
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags
  const auto nfc = static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE);
  const auto length = utf8proc_map(bytes_of(text), std::ssize(text), &composed, nfc);
  const std::unique_ptr<void, void (*)(void*)> owner(composed, std::free);
  if (length == UTF8PROC_ERROR_NOMEM)
    throw std::bad_alloc();
  return length < 0 ? std::string(text) : std::string(composed, composed + length);
}

} // namespace holdfast::util
