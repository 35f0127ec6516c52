// Digital Rebar's kinds of objects. Static data; any thread.
#pragma once

#include "objects/kinds.hpp"

namespace holdfast::api {

/// Sorted by name.
[[nodiscard]] const std::vector<kind>& rebar_kinds();
/// The rules of that kind; static data. Generic code finds them in kind::rules.
[[nodiscard]] const kind_rules& rules_of(std::string_view kind);

} // namespace holdfast::api
