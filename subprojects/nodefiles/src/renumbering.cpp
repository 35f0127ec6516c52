#include "nodefiles/renumbering.hpp"

#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/vip_interface.hpp"
#include "store/enrolment_state.hpp"

#include <algorithm>
#include <set>

namespace holdfast::cluster {

namespace {

/// A rule that matches neither an old nor a new address is probably mistyped.
std::string unused_rule(const net::address_rules& rules, const std::vector<std::string>& addresses) {
  for (const auto& rule : rules) {
    const auto matches = [&rule](const std::string& address) {
      return net::map_address({rule}, address) != address ||
             net::map_address(net::reversed({rule}), address) != address;
    };
    if (std::ranges::none_of(addresses, matches))
      return "'" + rule + "' matches no member and no virtual IP: see holdfast ha peers";
  }
  return {};
}

std::string find_collision(const msg::ha_state& state, const net::address_rules& rules,
                           const std::vector<join_member>& others) {
  std::set<std::string> taken{state.consensus_addr};
  for (const auto& vip : msg::all_virt_addrs(state)) {
    if (const auto ip = msg::virtual_ip::parse(net::map_address(rules, vip)).ip(); !taken.insert(ip).second)
      return "two virtual IPs would be " + ip + ": correct the rules";
  }
  for (const auto& member : others) {
    const auto address = net::canonical_address(net::map_address(rules, member.consensus_addr));
    if (!taken.insert(address).second || taken.contains(std::string(net::without_port(address))))
      return "member " + member.consensus_id + " would share " + address +
             " with another member or a virtual IP: correct the rules";
  }
  return {};
}

std::string check_renumbered_vips(msg::ha_state state, const renumber_request& request,
                                  const host_facts& host) {
  const auto first = msg::virtual_ip::parse(state.virt_addr).cidr;
  const auto first_interface = state.virt_interface;
  for (const auto& before : msg::all_virt_addrs(state)) {
    auto vip = msg::virtual_ip::parse(net::map_address(request.rules, before));
    state.virt_addr = vip.cidr;
    if (auto defect = check_addresses(state, host); !defect.empty())
      return defect;
    if (state.load_balanced || state.observer)
      continue;
    if (net::same_address(before, first))
      vip.interface = first_interface;
    const auto link = interface_for(host, vip, state);
    if (link && !state.virt_interface_script.empty() && host.has_link(*link))
      continue; // the script may route the address
    const auto fits = [&vip](const std::string& own) {
      return net::without_prefix(own) != vip.ip() && net::share_subnet(vip.cidr, own);
    };
    if (!link || std::ranges::none_of(host.addresses_on(*link), fits))
      return host.hostname + " could not hold the virtual IP " + vip.text() +
             ", for lack of an address in its subnet: add a rule for it, or give --interface";
  }
  return {};
}

} // namespace

msg::result<msg::ha_state> plan_renumbering(msg::ha_state state, const renumber_request& request,
                                            const std::vector<join_member>& others, const host_facts& host) {
  const auto& rules = request.rules;
  if (!msg::enrolled(state))
    return msg::failure(host.hostname + " is not a member of a cluster: change its options and restart it");
  if (rules.empty() && request.advertise.empty() && request.interface.empty() && !request.script)
    return msg::failure("give at least one rule OLD=NEW, --advertise, --interface or --interface-script");
  if (request.script && !request.script->empty() &&
      (state.load_balanced || !request.script->starts_with('/')))
    return msg::failure(
        "--interface-script takes the full path of a program, in a cluster with a virtual IP");
  if (state.load_balanced && !request.interface.empty())
    return msg::failure("--interface has no meaning behind a load balancer: omit it");
  if (auto defect = net::check_address_rules(rules); !defect.empty())
    return msg::failure(defect);
  auto addresses = msg::all_virt_addrs(state);
  for (const auto& member : others)
    addresses.insert(addresses.end(), {member.consensus_addr, member.api_url});
  if (std::ranges::any_of(addresses, [&rules](const std::string& one) {
        return !net::same_address(net::map_address(rules, one), one);
      }))
    state.renumbering = rules;
  else if (!rules.empty())
    state.renumbering.clear();
  addresses.insert(addresses.end(), {state.consensus_addr, state.bind_addr, state.api_url});
  if (auto defect = unused_rule(rules, addresses); !defect.empty())
    return msg::failure(defect);

  const auto local = net::parse_endpoint(net::map_address(rules, state.local_addr())).value();
  if (!host.has_address(local.address))
    return msg::failure(local.address + " is not on any interface of " + host.hostname +
                        ": configure the address first, or correct the rules");
  if (const auto set = set_member_address(
          state, local,
          request.advertise.empty() ? net::map_address(rules, state.consensus_addr) : request.advertise);
      !set)
    return msg::failure(set.error());
  if (auto defect = find_collision(state, rules, others); !defect.empty())
    return msg::failure(defect);
  if (!request.interface.empty())
    state.virt_interface = request.interface;
  state.virt_interface_script = request.script.value_or(state.virt_interface_script);
  if (auto defect = check_renumbered_vips(state, request, host); !defect.empty())
    return msg::failure(defect);
  state.api_url = net::map_address(rules, state.api_url);
  state.option_overrides.insert(state.option_overrides.end(), rules.begin(), rules.end());
  return state;
}

std::string overridden_listen_ip(const msg::ha_state& state, const std::string& option) {
  const auto mapped = net::map_address(state.option_overrides, option);
  return net::is_loopback(option) && !net::is_loopback(mapped) ? option : mapped;
}

} // namespace holdfast::cluster
