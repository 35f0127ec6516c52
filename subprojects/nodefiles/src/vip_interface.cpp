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
  return choose_interface(host, {address, ""}, net::without_port(state.local_addr()));
}

} // namespace holdfast::cluster
