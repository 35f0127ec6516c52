// What subnets and reservations must be, so that a DHCP server can work from them (contract §3.3). Pure: any
// thread. Requirement: API-29.
#pragma once

#include "objects/text/ipv4_range.hpp"
#include "objects/write_plans.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace holdfast::api {

/// The shortest lease times, and those of a subnet that names none; seconds.
inline constexpr int least_active_lease_s = 60;
inline constexpr int least_reserved_lease_s = 7200;

/// The store indexes a reservation by its Token.
[[nodiscard]] std::vector<std::string> reservation_terms(const msg::object_record& reservation);

// kind_rules::written of both kinds: each throws a ValidationError with all reasons.
void check_subnet(transaction_draft& draft, const write_request& request, const json::value* before,
                  json::value& after, json::allocator& memory);
void check_reservation(transaction_draft& draft, const write_request& request, const json::value* before,
                       json::value& after, json::allocator& memory);

/// kind_rules::check_delete of subnets: throws StillInUseError (409) while it has scoped reservations.
void refuse_used_subnet(const transaction_draft& draft, const kind& desc, std::string_view key,
                        const json::value& subnet);

/// kind_rules::fill: a subnet without options gets its netmask and broadcast address as DHCP options.
void fill_new_subnet(json::value& subnet, json::allocator& memory, const fresh_values& fresh,
                     const msg::object_view& view);

// kind_rules::audit and kind_rules::warnings.
[[nodiscard]] std::vector<std::string> subnet_defects(std::string_view key, const json::value& subnet,
                                                      const transaction_draft& draft);
[[nodiscard]] std::vector<std::string>
reservation_defects(std::string_view key, const json::value& reservation, const transaction_draft& draft);
[[nodiscard]] std::vector<std::string> reservation_warnings(const json::value& reservation,
                                                            const transaction_draft& draft);

} // namespace holdfast::api
