// How deeply a JSON text is nested, seen before it is parsed. RapidJSON's writer, its copies and its schemas
// walk a tree by recursion, so depth that a stranger chose costs stack. Call this before parsing any text
// from outside. Pure; any thread; O(bytes), no recursion.
#pragma once

#include <cstddef>
#include <string_view>

namespace holdfast::msg {

/// True when objects and lists stand in one another more than `levels` deep. Exact for JSON; a text that is
/// none gets some answer, and its parser refuses it.
[[nodiscard]] constexpr bool nested_deeper(std::string_view text, std::size_t levels) noexcept {
  std::size_t depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_string) {
      if (c == '\\')
        ++i;
      else if (c == '"')
        in_string = false;
    } else if (c == '"') {
      in_string = true;
    } else if (c == '{' || c == '[') {
      if (++depth > levels)
        return true;
    } else if ((c == '}' || c == ']') && depth > 0) {
      --depth;
    }
  }
  return false;
}

} // namespace holdfast::msg
