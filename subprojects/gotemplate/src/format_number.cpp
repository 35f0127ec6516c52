// Formats integers and floating-point numbers.
#include "format.hpp"
#include "unicode.hpp"

#include <algorithm>
#include <bit>
#include <cassert>
#include <charconv>
#include <cmath>

namespace holdfast::gotemplate {
namespace {

std::string_view sign_of(bool negative, const format_spec& spec) {
  return negative ? "-" : spec.plus ? "+" : spec.space ? " " : "";
}

/// Writes the prefix, `zeros` zeros and the digits, padded with spaces.
void write_number(text_builder& out, std::string_view prefix, std::size_t zeros, std::string_view digits,
                  const format_spec& spec) {
  const std::size_t padding =
      spec.width == 0 ? 0 : spec.width - std::min(spec.width, prefix.size() + zeros + count_runes(digits));
  out.fill(spec.minus ? 0 : padding, ' ');
  out.append(prefix);
  out.fill(zeros, '0');
  out.append(digits);
  out.fill(spec.minus ? padding : 0, ' ');
}

std::size_t shortfall(std::size_t wanted, std::size_t present) {
  return wanted - std::min(wanted, present);
}

/// %c, %q and %U
void format_code_point(text_builder& out, std::uint64_t code, const format_spec& spec) {
  const char32_t rune = code > max_rune ? replacement_rune : static_cast<char32_t>(code);
  if (spec.verb == 'c')
    return write_padded(out, encode_rune(rune), spec);
  if (spec.verb == 'q') {
    text_builder quoted(out.ctx());
    write_quoted(quoted, encode_rune(rune), '\'', spec.plus);
    return write_padded(out, quoted.view(), spec);
  }
  std::string digits = to_digits(code, 16, 4, true);
  const std::size_t zeros = shortfall(spec.precision.value_or(0), digits.size());
  if (spec.sharp && code <= max_rune && is_printable(rune))
    digits += " '" + encode_rune(rune) + "'";
  write_number(out, "U+", zeros, digits, spec);
}

std::string with_precision(double magnitude, std::chars_format style, std::size_t precision) {
  std::string text(precision + 320, '\0'); // the largest number has 309 integer digits
  const auto result =
      std::to_chars(text.data(), text.data() + text.size(), magnitude, style, static_cast<int>(precision));
  assert(result.ec == std::errc{});
  text.resize(static_cast<std::size_t>(result.ptr - text.data()));
  return text;
}

std::string binary_exponent(int exponent, std::size_t min_digits) {
  return (exponent < 0 ? "p-" : "p+") +
         to_digits(static_cast<std::uint64_t>(std::abs(exponent)), 10, min_digits);
}

/// %b
std::string binary_float(double magnitude) {
  const auto bits = std::bit_cast<std::uint64_t>(magnitude);
  const auto biased = static_cast<int>(bits >> 52U);
  const std::uint64_t implicit_bit = std::uint64_t{1} << 52U;
  return to_digits((bits & (implicit_bit - 1)) | (biased != 0 ? implicit_bit : 0), 10) +
         binary_exponent(std::max(biased, 1) - 1075, 1);
}

/// %x. Unlike C, Go normalizes subnormal and rounded numbers to a leading 1.
std::string hex_float(double magnitude, std::optional<std::size_t> precision) {
  const std::size_t digits = std::min<std::size_t>(precision.value_or(13), 13);
  int exponent = 1;
  const double fraction = magnitude == 0 ? 0 : std::frexp(magnitude, &exponent);
  auto mantissa =
      static_cast<std::uint64_t>(std::nearbyint(std::ldexp(fraction, static_cast<int>(4 * digits + 1))));
  if (mantissa >> (4 * digits) == 2) {
    mantissa /= 2;
    ++exponent;
  }
  std::string text = to_digits(mantissa, 16, digits + 1);
  text.resize(precision ? *precision + 1 : std::max<std::size_t>(text.find_last_not_of('0') + 1, 1), '0');
  if (text.size() > 1)
    text.insert(1, 1, '.');
  return "0x" + text + binary_exponent(exponent - 1, 2);
}

/// The # flag forces a decimal point and, for some verbs, keeps trailing zeros.
void apply_alternate_form(std::string& text, char32_t verb, std::optional<std::size_t> precision) {
  const std::size_t end = std::min(text.find(verb == 'x' || verb == 'X' ? 'p' : 'e'), text.size());
  const std::string_view mantissa = std::string_view(text).substr(0, end);
  const std::string_view significant = mantissa.substr(std::min(mantissa.find_first_not_of("0."), end));
  const std::size_t present =
      mantissa == "0" ? 1 : significant.size() - (significant.find('.') != text.npos ? 1 : 0);
  const bool keeps_zeros = verb == 'v' || verb == 'g' || verb == 'G' || verb == 'x';
  const std::string zeros(keeps_zeros ? shortfall(precision.value_or(6), present) : 0, '0');
  text.insert(end, mantissa.find('.') == text.npos ? '.' + zeros : zeros);
}

std::string float_digits(double magnitude, const format_spec& spec) {
  switch (spec.verb) {
  case 'b':
    return binary_float(magnitude);
  case 'x':
  case 'X':
    return hex_float(magnitude, spec.precision);
  case 'e':
  case 'E':
    return with_precision(magnitude, std::chars_format::scientific, spec.precision.value_or(6));
  case 'f':
  case 'F':
    return with_precision(magnitude, std::chars_format::fixed, spec.precision.value_or(6));
  default:
    if (spec.precision)
      return with_precision(magnitude, std::chars_format::general, *spec.precision);
    return shortest_float(magnitude, magnitude != 0 && (magnitude < 1e-4 || magnitude >= 1e6));
  }
}

} // namespace

std::string shortest_float(double magnitude, bool scientific) {
  char digits[32];
  std::string text(digits,
                   std::to_chars(digits, std::end(digits), magnitude, std::chars_format::scientific).ptr);
  if (scientific)
    return text;
  // The fixed format of to_chars prints large numbers exactly, whereas Go fills them up with zeros.
  const std::size_t marker = text.find('e');
  const int exponent = std::stoi(text.substr(marker + 1));
  text.resize(marker);
  std::erase(text, '.');
  if (exponent < 0)
    return "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + text;
  const auto integer_digits = static_cast<std::size_t>(exponent) + 1;
  if (text.size() > integer_digits)
    text.insert(integer_digits, 1, '.');
  else
    text.resize(integer_digits, '0');
  return text;
}

bool format_integer(text_builder& out, value number, const format_spec& spec) {
  const auto bits = static_cast<std::uint64_t>(number.as_int());
  if (spec.verb == 'c' || spec.verb == 'q' || spec.verb == 'U') {
    format_code_point(out, bits, spec);
    return true;
  }
  const bool go_byte = spec.verb == 'v' && spec.go_syntax && number.kind() == type::uint8;
  const std::size_t at = std::u32string_view(U"vdboOxX").find(go_byte ? U'x' : spec.verb);
  if (at == std::u32string_view::npos)
    return false;
  if (spec.precision == 0U && bits == 0) {
    out.fill(spec.width, ' ');
    return true;
  }
  static constexpr int bases[] = {10, 10, 2, 8, 8, 16, 16};
  static constexpr std::string_view base_prefixes[] = {"", "", "0b", "0", "0", "0x", "0X"};
  const bool negative = number.as_int() < 0;
  const std::string digits = to_digits(negative ? 0 - bits : bits, bases[at], 1, spec.verb == 'X');
  std::string prefix(sign_of(negative, spec));
  const std::size_t filled_width = spec.zero && !spec.minus ? shortfall(spec.width, prefix.size()) : 0;
  const std::size_t zeros = shortfall(spec.precision.value_or(filled_width), digits.size());
  if (spec.verb == 'O')
    prefix += "0o";
  if ((spec.sharp || go_byte) && (bases[at] != 8 || (zeros == 0 && bits != 0)))
    prefix += base_prefixes[at];
  write_number(out, prefix, zeros, digits, spec);
  return true;
}

bool format_float(text_builder& out, double number, const format_spec& spec) {
  if (std::u32string_view(U"vbeEfFgGxX").find(spec.verb) == std::u32string_view::npos)
    return false;
  const std::string_view sign = sign_of(std::signbit(number) && !std::isnan(number), spec);
  if (!std::isfinite(number)) {
    write_number(out, std::isinf(number) && sign.empty() ? "+" : sign, 0, std::isinf(number) ? "Inf" : "NaN",
                 spec);
    return true;
  }
  reservation scratch(out.ctx());
  scratch.add(spec.precision.value_or(0));
  out.ctx().charge(8 + spec.precision.value_or(0));
  std::string digits = float_digits(std::abs(number), spec);
  if (spec.sharp && spec.verb != 'b')
    apply_alternate_form(digits, spec.verb, spec.precision);
  if (spec.verb == 'E' || spec.verb == 'G' || spec.verb == 'X')
    for (char& digit : digits)
      digit = digit >= 'a' ? static_cast<char>(digit - 'a' + 'A') : digit;
  write_number(out, sign, spec.zero && !spec.minus ? shortfall(spec.width, sign.size() + digits.size()) : 0,
               digits, spec);
  return true;
}

} // namespace holdfast::gotemplate
