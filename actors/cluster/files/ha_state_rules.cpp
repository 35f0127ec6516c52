// The rules between settings, state and host that ha_state_store.hpp declares; no files in here.
#include "actors/cluster/files/ha_state_store.hpp"
#include "net/ip_text.hpp"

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
    if (from.ha_load_balanced && !net::is_ip(from.ha_address))
      refusal = "--ha-address: behind a load balancer it is a bare IP address, not '" + from.ha_address + "'";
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

std::string check_against_host(const msg::ha_state& state, const host_facts& host) {
  if (!state.enabled && state.consensus_addr.empty())
    return {};
  const std::string virt(net::without_prefix(state.virt_addr));
  if (!state.consensus_addr.empty()) {
    const auto at = net::parse_endpoint(state.consensus_addr);
    if (!at)
      return "ConsensusAddr '" + state.consensus_addr + "' is not ip:port";
    if (!host.has_address(at->address) && !net::is_loopback(at->address))
      return "ConsensusAddr " + at->address +
             " is not on any interface of this host: restore the address; the node does " +
             "not choose another";
    if (!virt.empty() && net::same_ip(virt, at->address))
      return "ConsensusAddr and VirtAddr are both " + virt + ": members need a static address";
  }
  if (state.load_balanced && !virt.empty() && host.has_address(virt))
    return "VirtAddr " + virt + " is on this host, though a load balancer should own it";
  return {};
}

std::string check_interface(const msg::ha_state& state, const host_facts& host) {
  if (!state.load_balanced && state.enabled && !state.virt_interface.empty() &&
      !host.has_link(state.virt_interface))
    return "VirtInterface '" + state.virt_interface + "' is not an interface of this host";
  return {};
}

} // namespace holdfast::cluster
