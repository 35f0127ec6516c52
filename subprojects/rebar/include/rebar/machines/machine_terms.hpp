// The terms by which machines are indexed, and the lookups that use them. Pure; any thread.
#pragma once

#include "objects/query/index_range.hpp"

#include <array>
#include <set>

namespace holdfast::api {

inline constexpr std::array<std::string_view, 2> indexed_machine_fields{"Pool", "Runnable"};

[[nodiscard]] std::vector<std::string> machine_terms(const msg::object_record& machine);

[[nodiscard]] index_range machines_in_pool(std::string_view pool);
[[nodiscard]] index_range machines_in_pool(std::string_view pool, std::string_view status);

/// The key of the first machine in each pool that `accept` takes.
[[nodiscard]] std::vector<std::string>
one_machine_per_pool(const msg::object_view& view, const std::function<bool(std::string_view key)>& accept);

[[nodiscard]] std::set<std::string> keys_with_term(const msg::object_view& view, std::string_view name,
                                                   std::string_view text);

/// Includes every machine that shares a MAC address, an ID or all of its memory IDs with the fingerprint.
[[nodiscard]] std::set<std::string> machines_resembling(const msg::object_view& view,
                                                        const json::value& fingerprint,
                                                        const std::set<std::string>& mac_addresses);

/// Up to `most` hardware addresses that several machines have, each with the keys of two of them.
[[nodiscard]] std::map<std::string, std::pair<std::string, std::string>>
shared_hardware_addresses(const msg::object_view& view, std::size_t most);

} // namespace holdfast::api
