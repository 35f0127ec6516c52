// Params and their JSON Schemas (drafts 4 to 7). Our own evaluation: that of RapidJSON follows `$ref` without end,
// compares each property with each other one and cannot be stopped. Pure: any thread.
#pragma once

#include "util/json_value.hpp"

#include <optional>
#include <string>
#include <vector>

namespace holdfast::api {

/// Why `v` breaks `schema`, in the words of the original's validator for type errors
/// ("(root): Invalid type. Expected: string, given: array"); nothing when it fits. Parts of a schema that
/// schema_defect() would refuse are ignored, and one whose references have no end accepts everything: such
/// schemas may be in the store from earlier versions.
[[nodiscard]] std::optional<std::string> schema_violation(const json::value& schema, const json::value& v);

/// Why `schema` cannot be used: not an object (null is fine), an unknown type word, a pattern that is no
/// pattern, a reference that leads nowhere or to itself for the same value, an unsupported or malformed constraint,
/// more than the limits schema-depth and
/// schema-size, a default that breaks it.
[[nodiscard]] std::optional<std::string> schema_defect(const json::value& schema);

/// The keywords and formats in `schema` that constrain nothing, such as misspelled ones.
[[nodiscard]] std::vector<std::string> schema_warnings(const json::value& schema);

/// What the reference `to` ("#/definitions/x") names inside `root`, or null.
[[nodiscard]] const json::value* schema_at(const json::value& root, std::string_view to);

} // namespace holdfast::api
