// Which machine or host has an IP or hardware address. Hardware addresses are as parse_hardware_address() returns them.
// Pure; any thread.
#pragma once

#include "store/object_view.hpp"
#include "store/transaction.hpp"
#include "util/json_value.hpp"

#include <set>

namespace holdfast::api {

using address_set = std::set<std::string>;

/// Without those that are not valid.
[[nodiscard]] address_set hardware_addresses(const json::value& machine);
[[nodiscard]] address_set hardware_addresses(const msg::object_view& view, std::string_view machine);
/// Empty if it is unset, which 0.0.0.0 also means.
[[nodiscard]] std::string_view ip_address(const json::value& machine);

/// The keys of the machines that have this IP address, or one of these hardware addresses.
[[nodiscard]] std::set<std::string> machines_at(const msg::object_view& view, std::string_view ip);
[[nodiscard]] std::set<std::string> machines_with(const msg::object_view& view, const address_set& macs);

/// The hardware address of a lease that has not expired, or of a reservation; otherwise empty.
[[nodiscard]] std::string client_of_lease(const json::value& lease, msg::log_time now);
/// The host that has a lease for this IP address, or else its reservation; empty if none has.
[[nodiscard]] std::string holder_of_address(const msg::object_view& view, std::string_view ip,
                                            msg::log_time now);
/// The IP addresses of which this host is the holder.
[[nodiscard]] std::vector<std::string> addresses_of_host(const msg::object_view& view, const std::string& mac,
                                                         msg::log_time now);
/// Whether the host `mac` cannot be this machine. One without hardware addresses can be any host that is not
/// another machine.
[[nodiscard]] bool is_foreign_host(const msg::object_view& view, const json::value& machine,
                                   const std::string& mac);

/// The index term of a lease or reservation, for addresses_of_host().
[[nodiscard]] std::string host_term(std::string_view kind, const msg::object_record& object);

} // namespace holdfast::api
