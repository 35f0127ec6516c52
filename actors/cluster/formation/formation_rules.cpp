#include "actors/cluster/formation/formation_rules.hpp"

#include "crypto/digest.hpp"
#include "nodefiles/address_choice.hpp"
#include "store/virtual_ip.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <cassert>

namespace holdfast::cluster {

namespace {

formation_step wait_because(std::string cause) {
  return {formation_step::action::wait, std::move(cause)};
}

std::vector<const resolved_peer*> matching_entries(const std::vector<resolved_peer>& peers,
                                                   const own_address_options& own, const host_facts& host) {
  const auto select = [&](const auto& matches) {
    std::vector<const resolved_peer*> out;
    for (const auto& one : peers) {
      if (one.entry.port == own.api_port && matches(one))
        out.push_back(&one);
    }
    return out;
  };
  if (const auto advertised = net::parse_host_port(own.advertise, own.api_port))
    return select([&](const resolved_peer& one) { return one.entry.address == advertised->address; });
  auto exact = select([&](const resolved_peer& one) { return std::ranges::count(one.ips, own.bind_ip) > 0; });
  if (!exact.empty() || net::is_loopback(own.bind_ip)) // every host has all of 127.0.0.0/8
    return exact;
  return select([&](const resolved_peer& one) {
    return std::ranges::any_of(
        one.ips, [&](const std::string& ip) { return ip != own.cluster_ip && host.has_address(ip); });
  });
}

/// `entry` is null for a host that is not listed.
msg::result<std::string> choose_bind_ip(const std::vector<resolved_peer>& peers, const resolved_peer* entry,
                                        const own_address_options& own, const host_facts& host) {
  if (!own.bind_ip.empty())
    return own.bind_ip;
  // Hosts with both IP versions must all choose the same one.
  const std::string family = net::is_ip(own.cluster_ip) ? own.cluster_ip : "0.0.0.0";
  const auto rank = [&family](const std::string& ip) {
    return std::pair(net::is_loopback(ip), !net::same_family(ip, family));
  };
  std::vector<std::string> local;
  std::vector<std::string> neighbors;
  for (const auto& one : peers) {
    for (const auto& ip : one.ips) {
      if (&one != entry)
        neighbors.push_back(ip);
      else if (host.has_address(ip))
        local.push_back(ip);
    }
  }
  std::ranges::stable_sort(local, {}, rank);
  std::ranges::stable_sort(neighbors, {}, rank);
  // Debian's /etc/hosts maps the host's own name to 127.0.1.1, at which no other host reaches it.
  if (!local.empty() && (!net::is_loopback(local.front()) || net::is_ip(entry->entry.address)))
    return local.front();
  const auto neighbor = !neighbors.empty()           ? neighbors.front()
                        : net::is_ip(own.cluster_ip) ? own.cluster_ip
                                                     : std::string();
  return choose_address(host, "", neighbor, {own.cluster_ip});
}

formation_step plan_join(const msg::peer_status& own, const std::vector<const polled_peer*>& members) {
  const auto& first = *members.front();
  if (own.stage != peer_stage::empty)
    return wait_because("This node holds data, and " + first.peer +
                        " is a member of a cluster. To replace the data with the cluster's, run holdfast ha "
                        "join TOKEN --yes here. To continue with this data, stop and reset the members");
  std::string active_url;
  for (const auto* one : members) {
    if (one->response->cluster_id != first.response->cluster_id)
      return wait_because(first.peer + " and " + one->peer +
                          " are members of different clusters: correct RS_HA_PEERS, or reset one of them");
    if (active_url.empty() || one->response->active)
      active_url = one->response->active_url;
  }
  if (active_url.empty())
    return wait_because(first.peer +
                        " is a member of a cluster without a quorum: start its other members, or "
                        "stop its daemon and run holdfast ha recover there if they have lost their data");
  return {formation_step::action::join, active_url, first.response->cluster_id};
}

/// Empty if the host may join through this member.
std::string obstacle_at_member(const msg::peer_status& own, const polled_peer& member) {
  if (auto obstacle = obstacle_to_joining(own, *member.response); !obstacle.empty())
    return member.peer + " is a member of " + obstacle;
  if (const auto name = other_name_of(member.peer, *member.response); !name.empty())
    return "The member at " + member.peer + " takes itself for " + name +
           ": check DNS, or list it under that name in RS_HA_PEERS if it is of this host's cluster";
  return {};
}

/// Empty if this peer does not prevent a new cluster.
std::string obstacle_to_founding(const msg::peer_status& own, const polled_peer& other) {
  if (!other.response)
    return other.peer + " gave no valid response (" + other.response.error() +
           "), and a new cluster needs every peer: correct that, or remove that host from RS_HA_PEERS on all";
  const auto& status = *other.response;
  if (status.stage == peer_stage::removed)
    return other.peer + " holds the data of a cluster that removed it, and no peer is a member: add a member "
                        "to RS_HA_PEERS, or stop that daemon and run holdfast ha reset there";
  if (status.stage == peer_stage::paired)
    return other.peer + " belongs to a pair: convert it with holdfast ha init --force on the active node";
  if (status.founding || (status.stage != peer_stage::empty && status.stage != peer_stage::has_data))
    return other.peer + " is " + (status.founding ? "founding the cluster" : status.stage) +
           ": if that lasts, run holdfast status there";
  if (status.peer != other.peer)
    return "The host at " + other.peer + " takes itself for " +
           (status.peer.empty() ? "none of the peers" : status.peer) + ": check DNS and its RS_HA_ADVERTISE";
  if (status.settings != own.settings)
    return other.peer + " has other settings: make RS_HA_PEERS, RS_HA_ADDRESS and RS_HA_ID equal on all "
                        "peers, and restart those that you change";
  return {};
}

} // namespace

msg::result<own_entry> find_own_entry(const std::vector<resolved_peer>& peers, const own_address_options& own,
                                      const host_facts& host) {
  const auto matches = matching_entries(peers, own, host);
  if (matches.size() > 1)
    return msg::failure(to_string(matches[0]->entry) + " and " + to_string(matches[1]->entry) +
                        " are both this host: correct RS_HA_PEERS or DNS");
  // Its own name may only be late in DNS, so the host does not join under its IP address instead.
  if (matches.empty() && own.advertise.empty())
    return msg::failure(
        fmt::format("No peer with the API port {} resolves to an address of {}: check DNS and "
                    "RS_HA_PEERS, or give this host's name in RS_HA_ADVERTISE",
                    own.api_port, host.hostname));
  const auto* entry = matches.empty() ? nullptr : matches.front();
  const auto ip = choose_bind_ip(peers, entry, own, host);
  if (!ip)
    return msg::failure(ip.error() + " (for the daemon, RS_STATIC_IP)");
  if (entry == nullptr)
    return own_entry{"", *ip, own.advertise};
  return own_entry{to_string(entry->entry), *ip,
                   own.advertise.empty() ? entry->entry.address : own.advertise};
}

std::string formation_digest(std::vector<net::ip_endpoint> peers, const msg::ha_state& state) {
  std::ranges::sort(peers, {}, [](const net::ip_endpoint& one) { return to_string(one); });
  auto text = state.virt_addr + "\n" + state.ha_id;
  for (const auto& one : peers)
    text += "\n" + to_string(one);
  return net::sha256_hex(text);
}

std::string cluster_difference(const std::string& name, const std::string& address,
                               const msg::peer_status& member) {
  if (member.cluster_addresses.empty())
    return {};
  if (!name.empty() && name != member.cluster_name)
    return "is named " + member.cluster_name + ", but RS_HA_ID is " + name;
  const auto is_wanted = [ip = net::without_prefix(address)](const std::string& one) {
    return net::same_address(msg::virtual_ip::parse(one).ip(), ip);
  };
  if (std::ranges::none_of(member.cluster_addresses, is_wanted))
    return "has the address " + member.cluster_addresses.front() + ", but RS_HA_ADDRESS is " + address;
  return {};
}

std::string obstacle_to_joining(const msg::peer_status& own, const msg::peer_status& member) {
  // After `ha address`, a site's settings may still have the former address on all of its hosts.
  const bool same_site = !own.cluster_name.empty() && own.cluster_name == member.cluster_name &&
                         own.option_address == member.option_address;
  const auto difference = same_site ? "" : cluster_difference(own.cluster_name, own.option_address, member);
  if (difference.empty())
    return {};
  return "a cluster that " + difference +
         " here: check DNS and RS_HA_PEERS. If that is this host's cluster, correct the setting and restart";
}

std::string other_name_of(const std::string& peer, const msg::peer_status& member) {
  const auto listed = net::without_port(peer);
  const auto advertised = net::without_port(member.address);
  if (member.peer == peer || advertised == listed)
    return {};
  // A member that has not found itself in its list may know only its IP address, or nothing in release 0.5.0.
  if (member.peer.empty() && (advertised.empty() || net::is_ip(advertised)))
    return {};
  const auto name = member.peer.empty() ? advertised : net::without_port(member.peer);
  if (net::is_ip(listed) && !net::is_ip(name)) // a name does not contradict an IP address
    return {};
  return member.peer.empty() ? std::string(name) : member.peer;
}

formation_step plan_formation(const msg::peer_status& own, const std::vector<polled_peer>& others) {
  assert(own.stage == peer_stage::empty || own.stage == peer_stage::has_data);
  std::vector<const polled_peer*> members;
  std::string foreign;
  for (const auto& one : others) {
    if (!one.response || one.response->stage != peer_stage::member)
      continue;
    if (auto obstacle = obstacle_at_member(own, one); obstacle.empty())
      members.push_back(&one);
    else
      foreign = std::move(obstacle);
  }
  if (!members.empty())
    return plan_join(own, members);
  if (!foreign.empty())
    return wait_because(std::move(foreign));
  if (own.peer.empty())
    return wait_because("This host is not in RS_HA_PEERS, and none of those peers responds as a member: run "
                        "holdfast status on them");
  std::vector<const msg::peer_status*> hosts{&own};
  for (const auto& one : others) {
    if (auto obstacle = obstacle_to_founding(own, one); !obstacle.empty())
      return wait_because(std::move(obstacle));
    hosts.push_back(&*one.response);
  }
  // Only the founder keeps its data.
  const auto rank = [](const msg::peer_status* one) {
    return std::tuple(one->stage != peer_stage::has_data, one->observer, one->peer);
  };
  std::ranges::sort(hosts, {}, rank);
  const auto& founder = *hosts.front();
  if (hosts.size() > 1 && hosts[1]->stage == peer_stage::has_data)
    return wait_because(
        founder.peer + " and " + hosts[1]->peer +
        " both hold data, and a cluster begins with that of one host: on the other, stop the daemon and run "
        "holdfast ha reset");
  const auto forbids = std::ranges::find(hosts, false, &msg::peer_status::may_found_empty);
  if (founder.stage == peer_stage::empty && forbids != hosts.end())
    return wait_because(
        "All peers are empty, and RS_HA_FOUND=false on " + (*forbids)->peer +
        " forbids an empty cluster: attach their data volumes, or restore a backup on one "
        "with holdfast restore. For a new site, set RS_HA_FOUND=true on all peers and restart them");
  if (founder.observer)
    return wait_because(founder.peer +
                        " would found the cluster, but is an observer: set RS_HA_OBSERVER=false "
                        "there, or move its data to another peer");
  if (&founder != &own)
    return wait_because(founder.peer + " is to found the cluster: if it does not, run holdfast status there");
  return {formation_step::action::found, {}};
}

bool are_polls_equal(const std::vector<polled_peer>& first, const std::vector<polled_peer>& second) {
  return std::ranges::equal(first, second, [](const polled_peer& before, const polled_peer& after) {
    if (!before.response || !after.response)
      return false;
    auto later = *after.response;
    later.trouble = before.response->trouble; // it follows the announcement of the host that asks
    return later == *before.response;
  });
}

bool shows_wiped_member(const msg::peer_status& response, const std::vector<std::string>& ips,
                        const msg::member_record& member) {
  const auto next = net::parse_host_port(response.address);
  const auto before = net::parse_host_port(member.consensus_addr);
  // The address tells the member's successor from a host that an outdated DNS record leads to. A member that joined by
  // command may be known by the IP address of its successor's name.
  return response.stage == peer_stage::empty && next && before && next->port == before->port &&
         (next->address == before->address || std::ranges::count(ips, before->address) > 0);
}

} // namespace holdfast::cluster
