#include "tools/client/documents/printable.hpp"

#include "util/unicode.hpp"

namespace holdfast::cli {

namespace {

std::string without_controls(std::string_view text, char end_of_line) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto before = text;
    const char32_t c = take_character(text);
    if (c == '\n')
      out += end_of_line;
    else if (c == '\t' || c == '\r')
      out += ' ';
    else if (c == '?' || util::is_control(c))
      out += '?';
    else
      out += before.substr(0, before.size() - text.size());
  }
  return out;
}

} // namespace

char32_t take_character(std::string_view& text) {
  return util::take_code_point(text).value_or('?');
}

std::string printable(std::string_view text) {
  return without_controls(text, ' ');
}

std::string printable_lines(std::string_view text) {
  return without_controls(text, '\n');
}

} // namespace holdfast::cli
