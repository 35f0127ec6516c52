// IPv4 and Ethernet addresses in subnets, reservations and leases. IPv4 addresses are in host byte order. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>

namespace holdfast::cli {

[[nodiscard]] std::optional<std::uint32_t> parse_ipv4(std::string_view address);
/// Throws failure.
[[nodiscard]] std::uint32_t require_ipv4(std::string_view address);
[[nodiscard]] std::string dotted(std::uint32_t address);
/// Throws failure unless this host has one of the addresses. dnsmasq would wait for them silently.
void require_one_local(const std::vector<std::string>& addresses);
/// This host's IPv4 addresses by interface.
using link_addresses = std::map<std::string, std::set<std::uint32_t>>;
/// Throws std::system_error.
[[nodiscard]] link_addresses local_links();
/// Lower case with colons; empty if it is not an Ethernet address.
[[nodiscard]] std::string canonical_mac(std::string_view token);

struct dhcp_network {
  std::uint32_t address = 0;
  std::uint32_t mask = 0;
  const value* subnet = nullptr; ///< points into the list that was read
};

/// Empty unless the subnet's `Subnet` is an IPv4 network.
[[nodiscard]] std::optional<dhcp_network> network_of(const value& subnet);
[[nodiscard]] std::vector<dhcp_network> networks_of(const value& subnets);
/// Null if no network contains the address.
[[nodiscard]] const dhcp_network* find_network(const std::vector<dhcp_network>& networks,
                                               std::uint32_t address);

} // namespace holdfast::cli
