// Values the server gives a new object where the client gave none (contract §3.3). Pure.
#pragma once

#include "actors/api/objects/kinds.hpp"
#include "actors/api/objects/write_plans.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

// kind_rules::fill of the kinds that have such values.
/// Secret, workflow, stage, bootenv and pool.
void fill_new_machine(json::value& object, json::allocator& memory, const fresh_values& fresh,
                      const msg::object_view& view);
void fill_new_user(json::value& object, json::allocator& memory, const fresh_values& fresh,
                   const msg::object_view& view);
void fill_new_stage(json::value& object, json::allocator& memory, const fresh_values& fresh,
                    const msg::object_view& view);

// kind_rules::complete of subnets and reservations: the strategy, and a subnet's pickers and lease times.
// Requirement: API-25.
void complete_subnet(std::string_view kind, json::value& object, json::allocator& memory);
void complete_reservation(std::string_view kind, json::value& object, json::allocator& memory);

/// What a replaced or patched object keeps of the stored one when the client left it empty (secrets).
void keep_secrets(const json::value& stored, json::value& object, json::allocator& memory);

/// Value of a pref, or `fallback`.
[[nodiscard]] std::string pref_value(const msg::object_view& view, std::string_view name,
                                     std::string_view fallback);

} // namespace holdfast::api
