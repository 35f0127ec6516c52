#include "util/logged_fields.hpp"

#include <charconv>

namespace holdfast::msg {

namespace {

/// Reads the character at `at`, which may be escaped, and moves on.
char next_logged_char(std::string_view line, std::size_t& at) {
  const char first = line[at++];
  if (first != '\\' || at == line.size())
    return first;
  const char second = line[at++];
  if (second != 'x' || at + 2 > line.size())
    return second;
  unsigned code = 0;
  std::from_chars(line.data() + at, line.data() + at + 2, code, 16);
  at += 2;
  return static_cast<char>(code);
}

} // namespace

std::vector<std::pair<std::string, std::string>> logged_fields(std::string_view line) {
  std::vector<std::pair<std::string, std::string>> out;
  if (!line.starts_with("event="))
    return out;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const auto equals = line.find('=', at);
    if (equals == std::string_view::npos)
      break;
    auto& value = out.emplace_back(line.substr(at, equals - at), std::string()).second;
    const bool quoted = line.substr(equals + 1).starts_with('"');
    for (at = equals + (quoted ? 2 : 1); at < line.size() && line[at] != (quoted ? '"' : ' ');)
      value += next_logged_char(line, at);
    at += quoted ? 1 : 0;
  }
  return out;
}

} // namespace holdfast::msg
