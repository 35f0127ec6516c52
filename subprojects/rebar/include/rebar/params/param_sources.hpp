// The objects from which an object inherits params, in order of precedence. Pure; any thread; metered.
#pragma once

#include "store/object_view.hpp"
#include "util/json_value.hpp"

#include <string>
#include <vector>

namespace holdfast::api {

struct object_name {
  std::string prefix;
  std::string key;
};

struct param_source {
  object_name name;
  msg::object_ref object;
  /// The profile or stage through which it was reached: itself, or one that includes it.
  object_name reached_by;
};

/// The object's profiles in order, each followed by its own profiles; then a machine's stage and its profiles; then
/// the profile `global`. Each appears once. Throws api_error 422 beyond the limit merged-profiles.
[[nodiscard]] std::vector<param_source>
inherited_param_sources(const msg::object_view& view, std::string_view prefix, const json::value& object);

} // namespace holdfast::api
