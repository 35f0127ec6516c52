// Turns subnets and reservations into configuration for dnsmasq. Every stored field is parsed and printed anew, so none can
// become a directive. Pure.
#pragma once

#include "tools/runner/config_source.hpp"
#include "tools/runner/dhcp/held_leases.hpp"
#include "tools/runner/dhcp/tftp_root.hpp"

namespace holdfast::cli {

struct dhcp_state {
  link_addresses links;
  lease_table held;
  std::set<std::string> missing_files; ///< those of dnsmasq_settings::boot that have not been uploaded
  loader_problems loaders;
  std::uint64_t boot_port = 0;              ///< of this member; 0: off
  std::set<std::uint32_t> absent_addresses; ///< those of `listen` in the service file that this host lacks
};

/// The files dnsmasq.conf, hosts and options. What cannot be expressed is left out and named in the warning.
/// `wanted.listen` holds the addresses to use, also where the service file names none.
[[nodiscard]] config_set render_dnsmasq(const value& subnets, const value& reservations,
                                        const dnsmasq_settings& wanted, const dhcp_state& state);

} // namespace holdfast::cli
