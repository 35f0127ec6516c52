// Reads the JSON of a member's health. A field that is missing or of another type counts as zero, false or
// empty, so that an older or newer member is no error. Pure.
#pragma once

#include "util/json_value.hpp"

#include <rapidjson/document.h>

#include <cstdint>
#include <string>

namespace holdfast::findings {

using value = rapidjson::Value;

inline constexpr std::uint64_t day_s = 24 * 60 * 60; ///< seconds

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

} // namespace holdfast::findings
