#include "tools/runner/dhcp/held_leases.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/runner/dhcp/option_values.hpp"
#include "util/timestamp.hpp"

namespace holdfast::cli {

namespace {

std::string client_id_of(const value& lease) {
  constexpr int client_id_option = 61;
  try {
    for (const auto& option : json::array_at(lease, "ProvidedOptions")) {
      if (whole(option, "Code") == client_id_option)
        return parse_decimal_bytes(text(option, "Value")).substr(0, UINT8_MAX);
    }
  } catch (const failure&) {
    return {}; // dnsmasq then finds the lease by its MAC address
  }
  return {};
}

} // namespace

lease_table read_leases(const value& leases) {
  if (!leases.IsArray())
    throw failure{"the server did not return a list of leases"};
  lease_table out;
  for (const auto& one : leases.GetArray()) {
    const auto address = parse_ipv4(text(one, "Addr"));
    const auto mac = canonical_mac(text(one, "Token"));
    const auto expires = util::parse_timestamp(text(one, "ExpireTime"));
    if (address && !mac.empty() && expires)
      out[*address] = {mac, expires->seconds, client_id_of(one)};
  }
  return out;
}

lease_table leases_to_hold(const lease_table& stored, const lease_table& held,
                           const std::vector<dhcp_network>& networks, std::int64_t now_s) {
  std::map<std::string, std::map<const dhcp_network*, const lease_table::value_type*>> newest_by_mac;
  for (const auto& entry : stored) {
    const auto* home = find_network(networks, entry.first);
    if (home == nullptr || entry.second.expires_s <= now_s)
      continue;
    auto& newest = newest_by_mac[entry.second.mac][home];
    if (newest == nullptr || newest->second.expires_s < entry.second.expires_s)
      newest = &entry;
  }
  lease_table out;
  for (const auto& client : newest_by_mac) {
    for (const auto& in_subnet : client.second) {
      const auto& entry = *in_subnet.second;
      const auto before = held.find(entry.first);
      if (client.second.size() > 1 || (before != held.end() && before->second == entry.second))
        out.insert(entry);
    }
  }
  return out;
}

} // namespace holdfast::cli
