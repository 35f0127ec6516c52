// Taking blanks off both ends of a text, or of each of its parts. Pure.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// `text` without the leading and trailing characters of `blanks`; a part of `text`, which must outlive it.
[[nodiscard]] inline std::string_view trimmed(std::string_view text, std::string_view blanks) {
  const auto from = text.find_first_not_of(blanks);
  if (from == std::string_view::npos)
    return {};
  return text.substr(from, text.find_last_not_of(blanks) - from + 1);
}

/// The parts of `text` between the separators, without blanks at their ends; empty ones are left out.
[[nodiscard]] inline std::vector<std::string_view> parts_of(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const auto end = std::min(text.find(separator), text.size());
    if (const auto part = trimmed(text.substr(0, end), " "); !part.empty())
      out.push_back(part);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

} // namespace holdfast::api
