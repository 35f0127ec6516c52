// Whether a fault was planted: only in holdfastd-unsafe, which the checkers of tools/chaos are proven on. No
// other build includes this.
#pragma once

#include <cstdlib>
#include <string_view>

namespace holdfast::msg {

inline bool unsafe_fault(const char* name) {
  const char* wanted = std::getenv("HOLDFAST_UNSAFE");
  return wanted && std::string_view(wanted) == name;
}

} // namespace holdfast::msg
