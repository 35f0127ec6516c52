#include "literals.hpp"

#include "unicode.hpp"

#include <algorithm>
#include <charconv>
#include <clocale>
#include <cmath>
#include <cstdlib>

namespace holdfast::gotemplate {
namespace {

std::optional<std::uint64_t> parse_digits(std::string_view text, int base) {
  std::uint64_t number = 0;
  const auto [end, status] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return status == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

/// The base that a prefix such as "0x" selects, or zero.
int prefix_base(std::string_view text) {
  if (text.size() < 3 || text[0] != '0')
    return 0;
  const int letter = text[1] | 0x20;
  return letter == 'x' ? 16 : letter == 'o' ? 8 : letter == 'b' ? 2 : 0;
}

/// An underscore must follow a digit or a base prefix, and precede a digit.
std::optional<std::string> without_underscores(std::string_view text) {
  const int base = prefix_base(text);
  const std::string_view digits = base == 16 ? "0123456789abcdefABCDEF" : "0123456789";
  const auto digit_at = [&](std::size_t at) {
    return at < text.size() && digits.find(text[at]) != digits.npos;
  };
  std::string result;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '_')
      result += text[at];
    else if (at == 0 || !(digit_at(at - 1) || (base != 0 && at == 2)) || !digit_at(at + 1))
      return std::nullopt;
  }
  return result;
}

/// Returns whether the removed sign was a minus.
bool remove_sign(std::string_view& text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+'))
    text.remove_prefix(1);
  return negative;
}

struct literal_character {
  char32_t code;
  bool is_byte; ///< Octal and \x escapes denote bytes, not code points.
};

/// Consumes one character or escape sequence.
std::optional<literal_character> take_character(std::string_view& text, char quote) {
  if (text[0] != '\\') {
    const decoded_rune next = first_rune(text);
    text.remove_prefix(next.size);
    return literal_character{next.rune, false};
  }
  if (text.size() < 2)
    return std::nullopt;
  const char letter = text[1];
  if (const auto at = std::string_view("abfnrtv\\").find(letter); at != text.npos || letter == quote) {
    text.remove_prefix(2);
    return literal_character{static_cast<char32_t>(letter == quote ? quote : "\a\b\f\n\r\t\v\\"[at]), false};
  }
  const bool is_rune = letter == 'u' || letter == 'U';
  const bool is_hex = is_rune || letter == 'x';
  const std::size_t end = letter == 'U' ? 10 : letter == 'u' ? 6 : 4;
  if (text.size() < end)
    return std::nullopt;
  const auto code = parse_digits(text.substr(0, end).substr(is_hex ? 2 : 1), is_hex ? 16 : 8);
  if (!code || (is_rune ? !is_valid_rune(static_cast<char32_t>(*code)) : *code > 0xFF))
    return std::nullopt;
  text.remove_prefix(end);
  return literal_character{static_cast<char32_t>(*code), !is_rune};
}

} // namespace

std::optional<std::uint64_t> parse_unsigned(std::string_view text) {
  const auto digits = without_underscores(text);
  if (!digits)
    return std::nullopt;
  if (const int base = prefix_base(text))
    return parse_digits(std::string_view(*digits).substr(2), base);
  return parse_digits(*digits, text.starts_with('0') ? 8 : 10);
}

std::optional<std::int64_t> parse_integer(std::string_view text) {
  const bool negative = remove_sign(text);
  const auto magnitude = parse_unsigned(text);
  if (!magnitude || *magnitude > std::uint64_t{INT64_MAX} + (negative ? 1 : 0))
    return std::nullopt;
  return static_cast<std::int64_t>(negative ? 0 - *magnitude : *magnitude);
}

std::optional<double> parse_float(std::string_view text) {
  const std::size_t signed_size = text.size();
  const double sign = remove_sign(text) ? -1 : 1;
  auto digits = without_underscores(text);
  if (!digits || digits->empty())
    return std::nullopt;
  for (char& letter : *digits)
    letter = letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter | 0x20) : letter;
  if (*digits == "inf" || *digits == "infinity")
    return sign * HUGE_VAL;
  if (*digits == "nan" && text.size() == signed_size)
    return std::nan("");
  if (((text[0] < '0' || text[0] > '9') && text[0] != '.') ||
      (prefix_base(text) == 16 && digits->find('p') == text.npos))
    return std::nullopt;
  // Unlike from_chars, strtod distinguishes underflow, which Go accepts, from overflow.
  static const locale_t c_locale = newlocale(LC_ALL_MASK, "C", nullptr);
  char* end = nullptr;
  const double number = strtod_l(digits->c_str(), &end, c_locale);
  if (end != digits->c_str() + digits->size() || std::isinf(number))
    return std::nullopt;
  return sign * number;
}

std::optional<std::string> parse_string(std::string_view text) {
  const bool raw = text[0] == '`';
  text = text.substr(1, text.size() - 2);
  std::string result;
  if (raw) {
    result = text;
    std::erase(result, '\r');
    return result;
  }
  while (!text.empty()) {
    const auto next = take_character(text, '"');
    if (!next)
      return std::nullopt;
    result += next->is_byte ? std::string(1, static_cast<char>(next->code)) : encode_rune(next->code);
  }
  return result;
}

std::optional<char32_t> parse_character(std::string_view text) {
  text = text.substr(1, text.size() - 2);
  const auto only = text.empty() ? std::nullopt : take_character(text, '\'');
  return only && text.empty() ? std::optional(only->code) : std::nullopt;
}

} // namespace holdfast::gotemplate
