#include "tools/holdfast/client/printable.hpp"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

namespace holdfast::cli {

namespace {

bool steers_terminal(char32_t c) {
  return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x61c || c == 0x200e || c == 0x200f ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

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
    else if (c == '?' || steers_terminal(c))
      out += '?';
    else
      out += before.substr(0, before.size() - text.size());
  }
  return out;
}

} // namespace

char32_t take_character(std::string_view& text) {
  rapidjson::MemoryStream in{text.data(), text.size()};
  unsigned c = 0;
  const bool whole = rapidjson::UTF8<>::Decode(in, &c);
  text.remove_prefix(whole ? in.Tell() : 1);
  return whole ? c : '?';
}

std::string printable(std::string_view text) {
  return without_controls(text, ' ');
}

std::string printable_lines(std::string_view text) {
  return without_controls(text, '\n');
}

} // namespace holdfast::cli
