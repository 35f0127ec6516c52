// Names that any thread can store and compare as one pointer.
#pragma once

#include <string_view>

namespace holdfast::runtime {

/// Lives as long as the process: a literal, or a result of intern(). Null: none.
using label = const char*;

/// Equal texts give the same pointer. Nothing is ever freed, so `text` must not come from a client. Any thread.
[[nodiscard]] label intern(std::string_view text);

[[nodiscard]] inline std::string_view label_text(label name) {
  return name == nullptr ? "" : name;
}

} // namespace holdfast::runtime
