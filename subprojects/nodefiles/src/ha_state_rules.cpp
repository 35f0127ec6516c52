// The rules between settings, state and host that ha_state_store.hpp declares; no files in here.
#include "nodefiles/ha_state_store.hpp"
#include "util/ip_text.hpp"
#include <algorithm>

namespace holdfast::cluster {

msg::ha_state state_from_settings(const ha_options& from, std::string& refusal,
                                  std::vector<std::string>& warnings) {
  msg::ha_state out;
  out.enabled = from.ha_enabled; // with a consensus address never the active node before it is enrolled
  out.passive = from.ha_passive;
  out.ha_id = from.ha_id;
  out.load_balanced = from.ha_load_balanced;
  out.virt_addr = from.ha_address;
  out.virt_interface = from.ha_interface;
  out.virt_interface_script = from.ha_interface_script;
  out.observer = from.ha_observer;
  out.consensus_addr = from.ha_consensus_addr;
  if (!from.ha_address.empty()) {
    const bool pair = from.ha_enabled && from.ha_consensus_addr.empty();
    if (from.ha_load_balanced && !net::is_ip(from.ha_address) && (pair || !net::dns_name(from.ha_address)))
      refusal = "--ha-address: behind a load balancer it is a bare IP address, not '" + from.ha_address +
                "'; a cluster also takes a DNS name";
    else if (!from.ha_load_balanced && !net::parse_cidr(from.ha_address))
      refusal =
          "--ha-address: without a load balancer it is an address with its prefix (10.0.0.9/24), not '" +
          from.ha_address + "'";
  }
  if (from.ha_load_balanced) {
    if (!from.ha_interface.empty())
      warnings.emplace_back("--ha-interface has no effect behind a load balancer");
    if (!from.ha_interface_script.empty())
      warnings.emplace_back("--ha-interface-script has no effect behind a load balancer");
    out.virt_interface.clear();
    out.virt_interface_script.clear();
  }
  return out;
}

std::string missing_address(const msg::ha_state& state, const host_facts& host) {
  const auto at = net::parse_endpoint(state.local_addr());
  if (!at || host.has_address(at->address) || net::is_loopback(at->address))
    return {};
  return "ConsensusAddr " + at->address + " is not on any interface of this host";
}

std::string check_addresses(const msg::ha_state& state, const host_facts& host) {
  const std::string virt(net::without_prefix(state.virt_addr));
  if (const auto at = net::parse_endpoint(state.local_addr())) {
    if (const auto defect = net::unicast_defect(at->address); !defect.empty())
      return "ConsensusAddr " + at->address + " " + std::string(defect) +
             ": use a static address of this host";
    if (net::same_ip(virt, at->address) || net::same_ip(virt, net::without_port(state.consensus_addr)))
      return "ConsensusAddr and VirtAddr are both " + virt +
             ": the consensus address must stay with the node, choose another one";
  }
  auto defect = net::unicast_defect(state.virt_addr);
  for (const auto& own : host.addresses_on(state.virt_interface)) { // a /32 does not show the subnet
    if (defect.empty() && net::same_network(own, state.virt_addr))
      defect = net::unicast_defect(virt + own.substr(own.find('/')));
  }
  if (!defect.empty())
    return "VirtAddr " + state.virt_addr + " " + std::string(defect) + ": choose a free host address";
  // Direct server return and floating balancers add the balancer's address to a member, which is fine.
  const auto api = net::parse_https_url(state.api_url);
  const bool primary = std::ranges::any_of(host.links, [&virt](const host_link& link) {
    return !link.addresses.empty() && !link.addresses.front().ends_with("/32") &&
           net::same_ip(net::without_prefix(link.addresses.front()), virt);
  });
  if (state.load_balanced && host.has_address(virt) && (primary || (api && net::same_ip(api->address, virt))))
    return "VirtAddr " + virt +
           " is on this host, though a load balancer should own it: use the balancer's address";
  return {};
}

std::string check_against_host(const msg::ha_state& state, const host_facts& host) {
  if (!state.enabled && state.consensus_addr.empty())
    return {};
  if (!state.consensus_addr.empty() && !net::parse_endpoint(state.local_addr()))
    return "ConsensusAddr '" + state.consensus_addr + "' is not ip:port";
  const auto defect = check_addresses(state, host);
  return defect.empty() ? missing_address(state, host) : defect;
}

std::string check_interface(const msg::ha_state& state, const host_facts& host) {
  if (!state.load_balanced && state.enabled && !state.virt_interface.empty() &&
      !host.has_link(state.virt_interface))
    return "VirtInterface '" + state.virt_interface + "' is not an interface of this host";
  return {};
}

} // namespace holdfast::cluster
