// The terms by which machines are indexed, and the lookups that use them. Pure; any thread.
#pragma once

#include "actors/api/objects/query/index_range.hpp"

#include <array>
#include <set>

namespace holdfast::api {

inline constexpr std::array<std::string_view, 2> indexed_machine_fields{"Pool", "Runnable"};

[[nodiscard]] std::vector<std::string> machine_terms(const msg::object_record& machine);

[[nodiscard]] index_range machines_in_pool(std::string_view pool);
[[nodiscard]] index_range machines_in_pool(std::string_view pool, std::string_view status);

/// Includes every machine that shares a MAC address, an ID or all of its memory IDs with the fingerprint.
[[nodiscard]] std::set<std::string> machines_resembling(const msg::object_view& view,
                                                        const json::value& fingerprint,
                                                        const std::set<std::string>& mac_addresses);

} // namespace holdfast::api
