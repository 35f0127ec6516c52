// Which types of value the author of a JSON Schema expects. This only guides parsing; the server validates. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

namespace holdfast::cli {

/// In ascending order. `allowed`: the schema says nothing about the type.
enum class schema_fit { refused, allowed, described };

/// `type` is that of strings, objects or arrays. Follows references within the schema, with a bound on the work.
[[nodiscard]] schema_fit fit_of(const value& schema, rapidjson::Type type);

} // namespace holdfast::cli
