// What the store holds, as a tree. Pure: any thread.
#pragma once

#include "store/object_view.hpp"
#include "util/json_value.hpp"

#include <optional>
#include <string_view>

namespace holdfast::json {

/// As parse(). A missing object is a failure like any other.
[[nodiscard]] inline msg::result<document> parse_stored(std::optional<std::string_view> text,
                                                        const limits& bounds = {}) {
  return text ? parse(*text, bounds) : msg::failure("not there");
}
[[nodiscard]] inline msg::result<document> parse_stored(const msg::object_ref& object) {
  return object ? parse(object->json) : msg::failure("not there");
}

} // namespace holdfast::json
