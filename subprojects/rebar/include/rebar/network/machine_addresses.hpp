// Keeps a machine's Address in step with DHCP, and keeps clients from taking another machine's addresses. Pure; any thread.
#pragma once

#include "objects/write_plans.hpp"

namespace holdfast::api {

/// Before a machine is stored; `before` is null for a new one. Throws api_error 403.
void follow_addresses(transaction_draft& draft, const write_request& request, const json::value* before,
                      json::value& after, json::allocator& memory);

/// kind_rules::written of leases.
void follow_lease(transaction_draft& draft, const write_request& request, const json::value* before,
                  json::value& after, json::allocator& memory);

/// Throws api_error 403 if a machine, which may write the reservation of its Address, names another host in it.
void refuse_foreign_reservation(const msg::object_view& view, const identity* asker,
                                const json::value& reservation);

/// kind_rules::audit of machines: the hardware addresses that are not valid.
[[nodiscard]] std::vector<std::string>
hardware_address_defects(std::string_view key, const json::value& machine, const transaction_draft& draft);

} // namespace holdfast::api
