// JSON texts in tests: what does not parse fails the test.
#pragma once

#include "util/json_value.hpp"

#include <doctest/doctest.h>

namespace holdfast::api::test {

inline json::document parsed(std::string_view text, const json::limits& bounds = {}) {
  auto doc = json::parse(text, bounds);
  REQUIRE(doc);
  return std::move(*doc);
}

} // namespace holdfast::api::test
