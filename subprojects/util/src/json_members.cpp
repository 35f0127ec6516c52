#include "util/json_members.hpp"

#include <algorithm>
#include <cstring>

namespace holdfast::json {

namespace {

/// `at` is just after the opening quote. Returns the closing quote, or the last byte if there is none.
const char* closing_quote(const char* at, const char* end) {
  while (const auto* quote =
             static_cast<const char*>(std::memchr(at, '"', static_cast<std::size_t>(end - at)))) {
    const auto* escapes = quote;
    while (escapes[-1] == '\\') // stops at the opening quote at the latest
      --escapes;
    if ((quote - escapes) % 2 == 0)
      return quote;
    at = quote + 1;
  }
  return end - 1;
}

std::size_t raw_value_size(std::string_view text) {
  const auto* const end = text.data() + text.size();
  std::size_t depth = 0;
  for (const auto* at = text.data(); at != end; ++at) {
    const char c = *at;
    if (c == '"')
      at = closing_quote(at + 1, end);
    else if (c == '{' || c == '[')
      ++depth;
    else if (depth == 0 && (c == ',' || c == ':' || c == '}' || c == ']' || c <= ' '))
      return static_cast<std::size_t>(at - text.data());
    else if (c == '}' || c == ']')
      --depth;
  }
  return text.size();
}

} // namespace

void member_cursor::skip_spaces() {
  while (!rest_.empty() && rest_.front() <= ' ')
    rest_.remove_prefix(1);
}

bool member_cursor::skip_one_of(char first, char second) {
  skip_spaces();
  if (rest_.empty() || (rest_.front() != first && rest_.front() != second))
    return false;
  rest_.remove_prefix(1);
  skip_spaces();
  return true;
}

std::optional<std::string_view> member_cursor::next_name() {
  if (!skip_one_of('{', ',') || !rest_.starts_with('"'))
    return std::nullopt;
  const auto name = unquoted(take_value());
  return skip_one_of(':', ':') ? std::optional(name) : std::nullopt;
}

std::string_view member_cursor::take_value() {
  const auto taken = rest_.substr(0, raw_value_size(rest_));
  rest_.remove_prefix(taken.size());
  return taken;
}

std::string_view member_cursor::next_element() {
  return skip_one_of('[', ',') ? take_value() : std::string_view();
}

} // namespace holdfast::json
