// Protects the leases of a MAC address that has several, in different subnets.
//
// dnsmasq keeps one lease for each client and forgets it when the client takes an address in another subnet. Such leases are
// therefore given to dnsmasq as reservations until they expire. Pure.
#pragma once

#include "tools/runner/dhcp/addresses.hpp"

#include <map>

namespace holdfast::cli {

struct dhcp_lease {
  std::string mac;
  std::int64_t expires_s = 0; ///< Unix time
  std::string client_id;      ///< the bytes of option 61, or empty
  bool operator==(const dhcp_lease&) const = default;
};

/// By IPv4 address.
using lease_table = std::map<std::uint32_t, dhcp_lease>;

/// Reads the response of GET leases, and skips those that dnsmasq cannot hold.
[[nodiscard]] lease_table read_leases(const value& leases);

/// The leases to hold from now on. One that was `held` stays so until its next renewal, even if the client's other lease is
/// gone, because dnsmasq may have forgotten it.
[[nodiscard]] lease_table leases_to_hold(const lease_table& stored, const lease_table& held,
                                         const std::vector<dhcp_network>& networks, std::int64_t now_s);

} // namespace holdfast::cli
