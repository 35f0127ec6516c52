#include "tools/client/documents/yaml_scalar.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

namespace holdfast::cli {

namespace {

template <class Number, class... Base>
bool read_entire(std::string_view text, Number& out, Base... base) {
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out, base...); // NOLINT(*-stringview-data-usage)
  return read.ec == std::errc() && read.ptr == end;
}

std::optional<value> yaml_integer(std::string_view digits, bool negative) {
  int base = digits.starts_with('0') ? 8 : 10;
  if (base == 8 && digits.find_first_of("xXoObB") == 1) {
    base = digits.find_first_of("xX") == 1 ? 16 : digits.find_first_of("bB") == 1 ? 2 : 8;
    digits.remove_prefix(2);
  }
  std::uint64_t magnitude = 0;
  // 08 and 09 are not octal, and count as decimal.
  const bool valid = read_entire(digits, magnitude, base) ||
                     (base == 8 && digits.starts_with('0') && read_entire(digits, magnitude, 10));
  if (!valid || (negative && magnitude > std::uint64_t{1} << 63U))
    return std::nullopt;
  return negative ? value(static_cast<std::int64_t>(0 - magnitude)) : value(magnitude);
}

/// An exponent needs its sign, so that a commit id such as 1234e56 stays a string.
std::optional<value> yaml_float(std::string_view digits, bool negative) {
  const auto exponent = digits.find_first_of("eE");
  const bool unsigned_exponent =
      exponent != std::string_view::npos && digits.find_first_of("+-") != exponent + 1;
  double number = 0;
  if (digits.find_first_of(".0123456789") != 0 || digits.substr(0, exponent).ends_with('.') ||
      (unsigned_exponent && !digits.starts_with('.')) || !read_entire(digits, number))
    return std::nullopt;
  return value(negative ? -number : number);
}

} // namespace

std::optional<value> resolve_plain_scalar(std::string_view text) {
  const auto is_one_of = [&text](std::initializer_list<std::string_view> words) {
    return std::ranges::find(words, text) != words.end();
  };
  if (is_one_of({"", "~", "null", "Null", "NULL"}))
    return value();
  if (is_one_of({"y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"}))
    return value(true);
  if (is_one_of({"n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"}))
    return value(false);
  if (text.find_first_of("+-.0123456789") != 0)
    return std::nullopt;
  const bool negative = text.front() == '-';
  text.remove_prefix(negative || text.front() == '+' ? 1 : 0);
  if (is_one_of({".inf", ".Inf", ".INF", ".nan", ".NaN", ".NAN"}))
    return value(std::numeric_limits<double>::quiet_NaN());
  std::string digits(text);
  std::erase(digits, '_');
  auto integer = yaml_integer(digits, negative);
  return integer ? std::move(integer) : yaml_float(digits, negative);
}

} // namespace holdfast::cli
