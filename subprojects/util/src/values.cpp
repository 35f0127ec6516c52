#include "util/values.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

namespace holdfast::util {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t longest_value = 64;
constexpr std::chrono::nanoseconds one_day = 24h;

char ascii_lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

/// `list` has a space before and after each word.
bool is_listed(std::string_view list, std::string_view word) {
  return word.find(' ') == std::string_view::npos &&
         list.find(' ' + std::string(word) + ' ') != std::string_view::npos;
}

struct quantity {
  long double number = 0; ///< holds every 64-bit integer exactly
  std::string_view unit;
};

/// Removes a number and its unit from the front of `text`.
std::optional<quantity> take_quantity(std::string_view& text) {
  constexpr std::string_view number_start = "0123456789.";
  if (text.find_first_of(number_start) != 0)
    return std::nullopt;
  quantity out;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), out.number);
  if (read.ec != std::errc())
    return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
  const auto unit = text.substr(0, text.find_first_of(number_start));
  text.remove_prefix(unit.size());
  out.unit = trim(unit);
  return out;
}

/// Zero for an unknown unit.
std::chrono::nanoseconds duration_unit(std::string_view name) {
  constexpr std::pair<std::string_view, std::chrono::nanoseconds> units[] = {
      {" ns ", 1ns},
      {" us µs μs ", 1us},
      {" ms msec ", 1ms},
      {" s sec secs second seconds ", 1s},
      {" m min mins minute minutes ", 1min},
      {" h hr hrs hour hours ", 1h},
      {" d day days ", one_day},
      {" w week weeks ", 7 * one_day},
      {" mo month months ", 30 * one_day},
      {" y year years ", 365 * one_day}};
  for (const auto& [names, length] : units)
    if (is_listed(names, name))
      return length;
  return 0ns;
}

} // namespace

std::string to_lower(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(), ascii_lower);
  return out;
}

bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, ascii_lower, ascii_lower);
}

std::string_view trim(std::string_view text) {
  constexpr std::string_view space = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(space), text.size()));
  return text.substr(0, text.find_last_not_of(space) + 1);
}

std::optional<bool> parse_bool(std::string_view text) {
  const auto word = to_lower(trim(text));
  if (is_listed(" true t yes y on 1 ", word))
    return true;
  if (is_listed(" false f no n off 0 ", word))
    return false;
  return std::nullopt;
}

std::optional<std::chrono::nanoseconds> parse_duration(std::string_view text,
                                                       std::chrono::nanoseconds default_unit) {
  constexpr auto century = 36500 * one_day;
  if (text.size() > longest_value)
    return std::nullopt;
  const auto lower = to_lower(trim(text));
  if (lower == "never")
    return century;
  auto rest = std::string_view(lower).substr(lower.starts_with('+') ? 1 : 0);
  long double total = 0;
  for (bool first = true; first || !rest.empty(); first = false) {
    const auto part = take_quantity(rest);
    if (!part)
      return std::nullopt;
    const auto unit = first && rest.empty() && part->unit.empty() ? default_unit : duration_unit(part->unit);
    if (unit.count() == 0)
      return std::nullopt;
    total += part->number * static_cast<long double>(unit.count());
  }
  return std::chrono::nanoseconds(std::llround(std::min(total, 2.0L * century.count())));
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  if (text.size() > longest_value)
    return std::nullopt;
  const auto lower = to_lower(trim(text));
  std::string_view rest = lower;
  const auto size = take_quantity(rest);
  if (!size || !rest.empty())
    return std::nullopt;
  auto bytes = size->number;
  if (!size->unit.empty() && size->unit != "b") {
    const auto power = std::string_view("kmgtp").find(size->unit.front());
    const auto suffix = size->unit.substr(1);
    if (power == std::string_view::npos || !(suffix.empty() || is_listed(" i ib b ", suffix)))
      return std::nullopt;
    for (std::size_t step = 0; step <= power; ++step)
      bytes *= suffix == "b" ? 1000 : 1024;
  }
  if ((bytes > 0 && bytes < 1) || bytes > static_cast<long double>(std::numeric_limits<std::uint64_t>::max()))
    return std::nullopt;
  return static_cast<std::uint64_t>(std::round(bytes));
}

} // namespace holdfast::util
