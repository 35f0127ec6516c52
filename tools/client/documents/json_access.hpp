// Reads single fields of a response. A field that is missing or of another type counts as zero, false or
// empty; for whole(), as -1.
#pragma once

#include "tools/client/documents/document.hpp"

namespace holdfast::cli {

[[nodiscard]] inline auto number(const value& from, const char* name) {
  return json::number_at(from, name);
}
[[nodiscard]] inline auto whole(const value& from, const char* name) {
  return json::integer_at(from, name);
}
[[nodiscard]] inline auto text(const value& from, const char* name) {
  return json::string_at(from, name);
}
[[nodiscard]] inline auto flag(const value& from, const char* name) {
  return json::flag_at(from, name);
}
inline constexpr auto& object_in = json::object_at;

template <class Each>
void for_each_in(const value& from, const char* name, const Each& each) {
  for (const auto& item : json::array_at(from, name))
    each(item);
}

} // namespace holdfast::cli
