#include "store/key_records.hpp"

#include "util/limit_values.hpp"
#include "util/utf8.hpp"

#include <algorithm>

namespace holdfast::msg {

std::string key_name_defect(std::string_view key) {
  constexpr std::ptrdiff_t most_segments = 32;
  if (key.empty() || key.size() > limit_of::key_name)
    return "a key name has 1 to " + std::to_string(limit_of::key_name) + " bytes";
  if (!valid_utf8(key) ||
      std::ranges::any_of(key, [](unsigned char c) { return c < ' ' || c == 0x7f || c == '\\'; }))
    return "a key name is UTF-8 without control characters or backslashes";
  if (std::ranges::count(key, '/') >= most_segments)
    return "a key name has at most " + std::to_string(most_segments) + " segments";
  const auto enclosed = '/' + std::string(key) + '/';
  for (const auto* segment : {"//", "/./", "/../"}) {
    if (enclosed.find(segment) != std::string::npos)
      return "a key name does not begin or end with a slash, and no segment is empty, '.' or '..'";
  }
  return {};
}

std::string sealing_name(std::string_view key) {
  return "kv/" + std::string(key);
}

} // namespace holdfast::msg
