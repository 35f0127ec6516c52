#include "nodefiles/address_choice.hpp"

#include "util/address_map.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace holdfast::cluster {

msg::result<std::string> choose_address(const host_facts& host, const std::string& configured,
                                        const std::string& neighbor,
                                        const std::vector<std::string>& virtual_ips) {
  // The package sets 127.0.0.1 only to keep a new node off the network.
  if (configured != "127.0.0.1" && host.has_address(configured))
    return configured;
  if (net::is_loopback(neighbor))
    return std::string("127.0.0.1");
  std::set<std::string> same_subnet;
  std::set<std::string> others;
  for (const auto& link : host.links) {
    for (const auto& address : link.addresses) {
      const std::string ip(net::without_prefix(address));
      const bool link_local =
          net::same_network("fe80::/10", address) || net::same_network("169.254.0.0/16", address);
      if (!link.up || link.loopback || link_local ||
          std::ranges::count(virtual_ips, ip, net::without_prefix) > 0)
        continue;
      if (neighbor.empty() || net::same_family(ip, neighbor))
        (net::same_network(address, neighbor + "/0") ? same_subnet : others).insert(ip);
    }
  }
  const auto& found = same_subnet.empty() ? others : same_subnet;
  if (found.size() == 1)
    return *found.begin();
  if (found.empty())
    return msg::failure(host.hostname +
                        " has no address that other members could reach: configure one, or give --address");
  return msg::failure(fmt::format("{} has several suitable addresses ({}): choose one with --address",
                                  host.hostname, fmt::join(found, ", ")));
}

msg::result<std::string> choose_interface(const host_facts& host, const msg::virtual_ip& vip,
                                          std::string_view own_ip) {
  if (!vip.interface.empty())
    return std::string(link_of_label(vip.interface));
  std::set<std::string> found;
  for (const auto& link : host.links) {
    for (const auto& address : link.addresses) {
      const auto ip = net::without_prefix(address);
      if (net::same_ip(ip, vip.ip()) || !net::share_subnet(vip.cidr, address))
        continue;
      if (net::same_ip(ip, own_ip))
        return link.name;
      found.insert(link.name);
    }
  }
  if (found.size() == 1)
    return *found.begin();
  if (found.empty())
    return msg::failure(host.hostname + " has no other address in the subnet of " + vip.cidr +
                        ": give it one, or choose a free address in one of its subnets. A routed address "
                        "needs --interface-script");
  return msg::failure(fmt::format("{} has several interfaces in the subnet of {} ({}): choose one with "
                                  "--interface, or with ADDRESS@INTERFACE for a further virtual IP",
                                  host.hostname, vip.cidr, fmt::join(found, ", ")));
}

msg::result<void> set_member_address(msg::ha_state& state, const net::ip_endpoint& local,
                                     const std::string& advertise) {
  const auto shown = advertise.empty() ? local : net::parse_host_port(advertise, local.port);
  if (!shown || !net::unicast_defect(shown->address).empty())
    return msg::failure("--advertise '" + advertise +
                        "' is not a DNS name or a unicast IP address, with an optional port");
  state.consensus_addr = to_string(*shown);
  state.bind_addr = *shown == local ? "" : to_string(local);
  return {};
}

bool follow_own_name(msg::ha_state& state, const host_facts& host, const std::vector<std::string>& resolved) {
  const std::string bound(net::without_port(state.bind_addr));
  if (bound.empty() || host.has_address(bound))
    return false;
  auto found = std::ranges::find_if(resolved, [&](const std::string& ip) {
    return host.has_address(ip) && !net::is_loopback(ip) && net::same_family(ip, bound);
  });
  std::string next = found != resolved.end() ? *found : "";
  // Debian's /etc/hosts hides the host's own record behind 127.0.1.1. Only an address in the old subnet is a safe guess,
  // because the interface of that subnet may merely be late.
  if (next.empty() && !resolved.empty() && std::ranges::all_of(resolved, net::is_loopback)) {
    const auto chosen = choose_address(host, "", bound, msg::all_virt_addrs(state));
    for (const auto& link : host.links) {
      for (const auto& address : link.addresses) {
        if (chosen && net::without_prefix(address) == *chosen && net::same_network(address, bound + "/0"))
          next = *chosen;
      }
    }
  }
  if (next.empty())
    return false;
  state.option_overrides.push_back(bound + "=" + next);
  state.bind_addr = net::map_address({state.option_overrides.back()}, state.bind_addr);
  return true;
}

std::string advertised_api_url(const msg::ha_state& state, const std::string& static_ip,
                               std::uint16_t api_port) {
  auto host = net::map_address(state.option_overrides, static_ip);
  if (host.empty() || net::same_ip(host, net::without_port(state.bind_addr)))
    host = net::without_port(state.consensus_addr);
  return host.empty() ? host : net::https_url(host, api_port);
}

} // namespace holdfast::cluster
