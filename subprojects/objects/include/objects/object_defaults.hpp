// Values the server gives a new object where the client gave none (contract §3.3). Pure.
#pragma once

#include "objects/kinds.hpp"
#include "objects/write_plans.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

// kind_rules::fill of the kinds that have such values.
void fill_new_user(json::value& object, json::allocator& memory, const fresh_values& fresh,
                   const msg::object_view& view);
/// What a replaced or patched object keeps of the stored one when the client left it empty (secrets).
void keep_secrets(const json::value& stored, json::value& object, json::allocator& memory);

/// Value of a pref, or `fallback`.
[[nodiscard]] std::string pref_value(const msg::object_view& view, std::string_view name,
                                     std::string_view fallback);

/// Sets a text member that is missing or empty.
void fill_text(json::value& object, std::string_view name, std::string_view text, json::allocator& memory);

} // namespace holdfast::api
