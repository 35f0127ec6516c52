// The default values of new objects, and the preferences that supply them (contract §3.3). Pure.
#pragma once

#include "objects/delete_rules.hpp"
#include "objects/object_defaults.hpp"

namespace holdfast::api {

/// Secret, workflow, stage, bootenv and pool.
void fill_new_machine(json::value& object, json::allocator& memory, const fresh_values& fresh,
                      const msg::object_view& view);
void fill_new_stage(json::value& object, json::allocator& memory, const fresh_values& fresh,
                    const msg::object_view& view);

// kind_rules::complete of subnets and reservations: the strategy, and a subnet's pickers and lease times.
// Requirement: API-25.
void complete_subnet(std::string_view kind, json::value& object, json::allocator& memory);
void complete_reservation(std::string_view kind, json::value& object, json::allocator& memory);

// kind_rules::check_delete of objects that a preference names.
void refuse_preferred_boot_env(const transaction_draft& draft, const kind& desc, std::string_view key,
                               const json::value& object);
void refuse_preferred_stage(const transaction_draft& draft, const kind& desc, std::string_view key,
                            const json::value& object);
void refuse_preferred_workflow(const transaction_draft& draft, const kind& desc, std::string_view key,
                               const json::value& object);

} // namespace holdfast::api
