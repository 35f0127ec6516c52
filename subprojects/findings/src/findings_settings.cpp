// Compares the members' settings. A difference takes effect only when the role moves, so it would surface in a failover.
#include "findings/findings_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

namespace holdfast::findings {

namespace {

using ids_by_value = std::map<std::string, std::set<std::string>>;

std::string list_values(const ids_by_value& seen) {
  std::vector<std::string> groups;
  groups.reserve(seen.size());
  for (const auto& [value, ids] : seen)
    groups.push_back(fmt::format("{} on {}", value, fmt::join(ids, ", ")));
  return fmt::format("{}", fmt::join(groups, " but "));
}

/// A balancer can forward to any port, so only members that may hold a virtual IP must agree.
void compare_api_ports(const std::vector<examined_member>& members, std::vector<finding>& out) {
  const bool has_vip = std::ranges::any_of(members, [](const examined_member& one) {
    const auto& vip = one.health.vip;
    return (vip.mode == "address" || vip.mode == "script") && !vip.address.empty();
  });
  if (!has_vip)
    return;
  std::map<std::string, std::string> urls; // by ConsensusID
  for (const auto& member : members) {
    if (!member.observer && !member.address.empty())
      urls.emplace(member.id, member.address);
    for (const auto& row : member.health.members) {
      if (row.consensus_id == member.id && !row.observer)
        urls[member.id] = row.api_url;
    }
    for (const auto& row : member.standby.streams) {
      if (row.electable)
        urls.emplace(row.id, row.address);
    }
  }
  ids_by_value seen;
  for (const auto& [id, url] : urls) {
    if (const auto port = msg::port_of_url(url); !port.empty())
      seen[port].insert(id);
  }
  if (seen.size() > 1)
    out.push_back({"api-port-mixed", severity::error, "",
                   "the API port at the virtual IP depends on which member is active: " + list_values(seen),
                   "set the same RS_API_PORT on these members, and restart those that you change"});
}

void compare_options(const std::vector<examined_member>& members, std::vector<finding>& out) {
  std::map<std::string, ids_by_value> options;
  for (const auto& member : members) {
    if (member.observer) // it never becomes active
      continue;
    for (const auto& setting : member.settings.list)
      options[setting.option][setting.value].insert(member.id);
  }
  for (const auto& [option, seen] : options) {
    const std::string effect = option == "--boot-port"
                                   ? "boot files name each member's own port, and only an active member with "
                                     "one unpacks ISOs"
                                   : "the active member's value applies";
    if (seen.size() > 1)
      out.push_back({"settings-mixed", severity::warning, "", option + " is " + list_values(seen),
                     effect + ", so set the same one on all members and restart those that you change"});
  }
}

/// The nodes of a pair share one address.
void compare_pair_addresses(const std::vector<examined_member>& members, std::vector<finding>& out) {
  ids_by_value seen;
  for (const auto& member : members) {
    if (member.standby.paired && !member.observer && !member.health.vip.address.empty())
      seen[net::canonical_address(member.health.vip.address)].insert(member.id);
  }
  if (seen.size() > 1)
    out.push_back({"settings-mixed", severity::warning, "", "--ha-address is " + list_values(seen),
                   "stop the node with the wrong address, correct VirtAddr in its ha-state.json and "
                   "RS_HA_ADDRESS, and start it"});
}

/// A member of a cluster also reports this itself. The nodes of a pair and members of earlier releases do not.
void compare_scripts(const std::vector<examined_member>& members, std::vector<finding>& out) {
  const auto user = std::ranges::find_if(
      members, [](const examined_member& one) { return !one.observer && one.health.vip.mode == "script"; });
  for (const auto& member : members) {
    if (user != members.end() && !member.observer && member.health.vip.mode == "address")
      out.push_back({"address-script-missing", severity::error, member.id,
                     "it has no address script, but " + user->id + " uses " + user->health.vip.script,
                     member.standby.paired
                         ? "install the script there, stop the node, set VirtInterfaceScript "
                           "in its ha-state.json, and start it"
                         : address_script_remedy});
  }
}

void compare_names(const std::vector<examined_member>& members, std::vector<finding>& out) {
  if (paired(members)) // its commands name no member
    return;
  ids_by_value seen;
  for (const auto& member : members) {
    if (!member.name.empty())
      seen[member.name].insert(member.id);
  }
  for (const auto& [name, ids] : seen) {
    if (ids.size() > 1)
      out.push_back({"name-shared", severity::warning, "",
                     fmt::format("{} members are called {}, so commands need their ConsensusIDs: {}",
                                 ids.size(), name, fmt::join(ids, ", ")),
                     "give each its own host name or RS_DRP_ID, and restart it"});
  }
}

} // namespace

void examine_settings(const std::vector<examined_member>& members, std::vector<finding>& out) {
  compare_api_ports(members, out);
  compare_options(members, out);
  compare_pair_addresses(members, out);
  compare_scripts(members, out);
  compare_names(members, out);
}

} // namespace holdfast::findings
