#include "nodefiles/vip_interface.hpp"

#include "nodefiles/address_choice.hpp"

#include <algorithm>

namespace holdfast::cluster {

std::string named_interface(const msg::ha_state& state, const std::string& address) {
  for (const auto& extra : state.extra_virt_addrs) {
    const auto vip = msg::virtual_ip::parse(extra);
    if (!vip.interface.empty() && net::same_ip(vip.ip(), net::without_prefix(address)))
      return vip.interface;
  }
  return state.virt_interface;
}

msg::result<std::string> interface_of_first(const host_facts& host, const msg::ha_state& state,
                                            const std::string& address) {
  auto named = named_interface(state, address);
  const auto in_subnet = [&address](const std::string& own) { return net::share_subnet(address, own); };
  if (std::ranges::any_of(host.addresses_on(named), in_subnet))
    return named;
  auto member = state;
  member.virt_interface = named;
  return interface_for(host, {address, ""}, member);
}

msg::result<std::string> interface_for(const host_facts& host, const msg::virtual_ip& vip,
                                       const msg::ha_state& member) {
  const auto own_ip = net::without_port(member.local_addr());
  auto chosen = choose_interface(host, vip, own_ip);
  if (chosen || member.virt_interface_script.empty())
    return chosen;
  std::string fallback = member.virt_interface;
  for (const auto& link : host.links) {
    for (const auto& address : link.addresses) {
      const auto ip = net::without_prefix(address);
      if (!net::same_ip(ip, vip.ip()) && net::share_subnet(vip.cidr, address))
        return chosen; // several interfaces fit
      if (fallback.empty() && net::same_ip(ip, own_ip))
        fallback = link.name;
    }
  }
  return fallback.empty() ? chosen : fallback;
}

} // namespace holdfast::cluster
