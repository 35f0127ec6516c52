#include "actors/cluster/enrolment/enrolment_rules.hpp"

#include "crypto/digest.hpp"
#include "nodefiles/address_choice.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/vip_interface.hpp"
#include "store/entry_kinds.hpp"
#include "store/shared_settings.hpp"
#include "util/ip_text.hpp"

#include <algorithm>
#include <set>

namespace holdfast::cluster {

namespace {

using texts = std::vector<std::string>;

/// CFG-19, CFG-20.
void check_consensus_addr(const msg::ha_state& posted, const enrolment_ground& ground, texts& out) {
  if (posted.consensus_addr.empty()) {
    out.emplace_back("ConsensusAddr is missing: give this node's own ip:port for traffic between members, "
                     "for example 10.0.0.5:8093");
    return;
  }
  const auto at = net::parse_endpoint(posted.local_addr());
  if (!at) {
    out.push_back("ConsensusAddr '" + posted.consensus_addr +
                  "' is not an IP address with a port from 1 to 65535, such as 10.0.0.5:8093 or "
                  "[fd00::5]:8093");
    return;
  }
  if (!ground.can_bind(at->address))
    out.push_back("ConsensusAddr " + at->address +
                  " is not an address of this host: use one of its static addresses");
  auto enrolled = posted;
  enrolled.api_url = ground.current.api_url;
  if (auto defect = check_addresses(enrolled, ground.host); !defect.empty())
    out.push_back(std::move(defect));
  if (const auto api = net::parse_https_url(enrolled.api_url);
      api && net::is_loopback(api->address) && !net::is_loopback(at->address))
    out.push_back("This node advertises its API at " + enrolled.api_url +
                  ", which no other host can reach: set RS_STATIC_IP (--static-ip) to this server's address "
                  "and restart it");
}

/// True when the link has an address of the same network; also when VirtAddr is malformed, which is said
/// elsewhere.
bool fits(const msg::ha_state& posted, const host_facts& host) {
  const auto wanted = net::parse_cidr(posted.virt_addr);
  if (!wanted)
    return true;
  return std::ranges::any_of(host.addresses_on(posted.virt_interface), [&posted](const std::string& own) {
    return net::share_subnet(posted.virt_addr, own);
  });
}

bool has_host_prefix(const std::string& cidr) {
  return cidr.ends_with(cidr.find(':') == std::string::npos ? "/32" : "/128");
}

/// Why VirtAddr must not move, though it should: it is how this server itself is reached. Whoever has one
/// server is tempted to make its address the cluster's; the server would lose it, and its network, with the
/// role.
std::string own_address(const msg::ha_state& posted, const enrolment_ground& ground) {
  const auto virt = net::without_prefix(posted.virt_addr);
  const auto& url = ground.current.api_url;
  const auto at = net::parse_https_url(url);
  if (at && net::same_ip(virt, at->address))
    return "is the address of this server itself (ApiUrl " + url + ")";
  // A cloud's floating IP is often configured on every host, and the script only moves its route.
  if (!posted.virt_interface_script.empty() && has_host_prefix(posted.virt_addr))
    return {};
  bool here = false;
  for (const auto& text : ground.host.addresses_on(posted.virt_interface)) {
    if (net::same_ip(net::without_prefix(text), virt))
      here = true;
    else if (net::share_subnet(posted.virt_addr, text))
      return {};
  }
  return here ? "is the only address of its network on VirtInterface " + posted.virt_interface
              : std::string();
}

/// SEL-06, SEL-09, VIP-14: the half that differs between a node behind a balancer and one with a VIP.
void check_virtual_address(const msg::ha_state& posted, const enrolment_ground& ground, texts& out) {
  if (posted.load_balanced) {
    if (!posted.virt_interface.empty())
      out.emplace_back(
          "VirtInterface is set though LoadBalanced is true: omit it, the balancer owns the address");
    if (!posted.virt_interface_script.empty())
      out.emplace_back(
          "VirtInterfaceScript is set though LoadBalanced is true: omit it, the balancer owns the address");
  } else if (posted.observer) {
    return; // it never holds the address, and may be at another site
  } else if (posted.virt_interface.empty()) {
    out.emplace_back(
        "VirtInterface is missing: name the network interface for VirtAddr, or set LoadBalanced true");
  } else if (!ground.host.has_link(posted.virt_interface)) {
    out.push_back("VirtInterface '" + posted.virt_interface +
                  "' is not an interface of this host: choose one that ip link shows");
  } else if (const auto why = own_address(posted, ground); !why.empty()) {
    out.push_back("VirtAddr " + posted.virt_addr + " " + why +
                  ", and VirtAddr moves between the members: choose a free address, or give this server "
                  "another static address first");
  } else if (posted.virt_interface_script.empty() && !fits(posted, ground.host)) {
    out.push_back("VirtAddr " + posted.virt_addr + " is not in any subnet of VirtInterface " +
                  posted.virt_interface +
                  ": choose the interface on the clients' network, or give a script that routes the address");
  }
  if (!posted.load_balanced && !ground.vip_missing.empty())
    out.push_back("This node cannot hold VirtAddr: it lacks " + ground.vip_missing +
                  "; start holdfastd as root (with --user for another user), or give it CAP_NET_ADMIN and "
                  "CAP_NET_RAW");
  if (!posted.virt_interface_script.empty() && !posted.virt_interface_script.starts_with('/'))
    out.emplace_back("VirtInterfaceScript must be the full path of a program");
  else if (!posted.virt_interface_script.empty() && !ground.script_defect.empty())
    out.push_back("VirtInterfaceScript " + posted.virt_interface_script + " " +
                  ground.script_defect); // VIP-10
}

void check_virt_addr(const msg::ha_state& posted, texts& out) {
  if (posted.virt_addr.empty()) {
    out.emplace_back("VirtAddr is missing: give the address clients use, with its prefix (10.0.0.9/24), or "
                     "as a bare IP address with LoadBalanced true");
    return;
  }
  if (posted.load_balanced) {
    if (!net::is_ip(posted.virt_addr) && net::dns_name(posted.virt_addr) != posted.virt_addr)
      out.push_back("VirtAddr '" + posted.virt_addr +
                    "' must be a bare IP address when LoadBalanced is true, or a DNS name in lower case");
  } else if (!net::parse_cidr(posted.virt_addr)) {
    out.push_back("VirtAddr '" + posted.virt_addr +
                  "' must be an address with its prefix, such as 10.0.0.9/24, when LoadBalanced is false");
  }
}

/// Why this member could not hold `address` on its VirtInterface.
texts refuse_held_address(const std::string& address, const enrolment_ground& ground) {
  auto wanted = ground.current;
  wanted.virt_addr = address;
  texts out;
  check_virt_addr(wanted, out);
  if (!out.empty())
    return out;
  const auto ip = net::without_prefix(address);
  const bool carried = std::ranges::any_of(msg::all_virt_addrs(ground.current), [ip](const std::string& one) {
    return net::same_ip(ip, net::without_prefix(one));
  });
  if ((ground.host.has_address(ip) && !carried && !wanted.load_balanced) ||
      net::same_ip(ip, net::without_port(wanted.consensus_addr)))
    out.push_back(std::string(ip) + " is an address of its host, which would lose it: choose a free one");
  else if (auto defect = check_addresses(wanted, ground.host); !defect.empty())
    out.push_back(std::move(defect));
  else
    check_virtual_address(wanted, ground, out);
  return out;
}

/// Clients reach the virtual IP at the API port of whichever member holds it.
void check_api_port(const msg::member_record& joining, const msg::member_record& active, texts& out) {
  const auto port = msg::port_of_url(joining.api_url);
  const auto expected = msg::port_of_url(active.api_url);
  if (!joining.observer && !port.empty() && !expected.empty() && port != expected)
    out.push_back("The node's API port is " + port + ", but clients reach the virtual IP at port " + expected +
                  ": set RS_API_PORT=" + expected + " (--api-port) on the node and restart it");
}

void check_extra_addresses(const msg::ha_state& posted, enrolment_ground ground, texts& out) {
  if (out.empty() && !posted.extra_virt_addrs.empty())
    out = refuse_address_list(msg::all_virt_addrs(posted), posted.load_balanced);
  const auto api_url = ground.current.api_url;
  ground.current = posted;
  ground.current.api_url = api_url;
  for (const auto& address : posted.extra_virt_addrs) {
    if (out.empty())
      out = refuse_extra_address(address, ground);
  }
}

void check_identity(const msg::ha_state& posted, const enrolment_ground& ground, texts& out) {
  if (!posted.consensus_id.empty() && posted.consensus_id != ground.current.consensus_id)
    out.push_back("ConsensusID " + posted.consensus_id + " is not this node's, which is " +
                  ground.current.consensus_id + ": start from this node's own state");
}

/// SEL-05: the standbys of a pair know it by these, and clients its address.
void check_kept_settings(const msg::ha_state& posted, const msg::ha_state& own, texts& out) {
  const bool paired = own.enabled && own.consensus_addr.empty() && !own.ha_id.empty();
  const bool kept = posted.ha_id == own.ha_id &&
                    (own.virt_addr.empty() || (net::same_address(posted.virt_addr, own.virt_addr) &&
                                               posted.load_balanced == own.load_balanced));
  if (paired && !kept)
    out.push_back("This node belongs to the pair " + own.ha_id +
                  ", which becomes the cluster with its HaID, LoadBalanced and VirtAddr (" + own.virt_addr +
                  "): on its active node, give the same values to ha init, or omit them in ha enroll");
}

} // namespace

std::vector<std::string> refuse_bootstrap(const msg::ha_state& posted, const enrolment_ground& ground) {
  texts out;
  check_identity(posted, ground, out);
  if (ground.removed) {
    out.emplace_back(
        "This node was removed from a cluster and still holds its data: enroll it into a cluster "
        "again, or start it on an empty base root");
    return out;
  }
  if (ground.current.consensus_enabled) {
    out.push_back(
        "This node is already in the cluster " + ground.current.ha_id +
        ": nothing to do; to add other nodes, run enroll against this cluster with their URLs"); // SEL-10
    return out;
  }
  if (posted.ha_id.empty())
    out.emplace_back("HaID is missing: give the cluster a unique name");
  else if (posted.ha_id == ground.drp_id)
    out.push_back("HaID " + posted.ha_id +
                  " is also this node's own id: the cluster name must differ from every node id"); // CFG-04
  check_kept_settings(posted, ground.current, out);
  check_consensus_addr(posted, ground, out);
  check_virt_addr(posted, out);
  check_virtual_address(posted, ground, out);
  check_extra_addresses(posted, ground, out);
  if (posted.observer)
    out.emplace_back("Observer is true on the first node, but an observer can never become active: enroll it "
                     "as an ordinary member first"); // SEL-13
  return out;
}

std::vector<std::string> refuse_address_form(const std::string& address, bool load_balanced) {
  msg::ha_state wanted;
  wanted.virt_addr = address;
  wanted.load_balanced = load_balanced;
  texts out;
  check_virt_addr(wanted, out);
  return out;
}

std::vector<std::string> refuse_address(const std::string& address, const enrolment_ground& ground) {
  const auto vip = msg::virtual_ip::parse(address);
  auto out = refuse_address_form(ground.current.load_balanced ? address : vip.cidr, ground.current.load_balanced);
  if (!out.empty())
    return out;
  // A single word in place of a running cluster's IP address is more likely a mistake than a name.
  if (net::is_ip(ground.current.virt_addr) && net::dns_name(address) && address.find('.') == std::string::npos)
    return {"'" + address + "' is neither a bare IP address nor a full DNS name: add its domain"};
  if (ground.current.load_balanced || ground.current.observer)
    return refuse_held_address(vip.cidr, ground);
  const auto link = interface_of_first(ground.host, ground.current, vip.cidr);
  if (!link)
    return {link.error()};
  if (!vip.interface.empty() && link_of_label(vip.interface) != link_of_label(*link))
    return {"it would hold " + vip.cidr + " on " + *link + ", not on " + vip.interface + ": omit @" +
            vip.interface + ", or choose the interface with holdfast ha renumber --interface"};
  auto moved = ground;
  moved.current.virt_interface = *link;
  moved.current.virt_addr = vip.cidr;
  // With a subnet's prefix it is more likely mistyped than routed, and would take a running cluster off the network.
  if (!has_host_prefix(vip.cidr) && !fits(moved.current, ground.host))
    return {vip.cidr + " is not in any subnet of its host: give a routed address as /32 or /128"};
  moved.current.virt_addr = ground.current.virt_addr;
  return refuse_held_address(vip.cidr, moved);
}

std::vector<std::string> refuse_extra_address(const std::string& address, enrolment_ground ground) {
  const auto vip = msg::virtual_ip::parse(address);
  const auto link = interface_for(ground.host, vip, ground.current);
  if (link)
    ground.current.virt_interface = *link;
  return link || ground.current.observer ? refuse_held_address(vip.cidr, ground) : texts{link.error()};
}

std::vector<std::string> refuse_address_list(const std::vector<std::string>& addresses, bool load_balanced) {
  if (load_balanced && addresses.size() > 1)
    return {"A cluster behind a load balancer has one address: configure further ones on the balancer"};
  if (addresses.empty() || addresses.size() > msg::max_virtual_ips)
    return {"A cluster needs from 1 to " + std::to_string(msg::max_virtual_ips) + " virtual IPs"};
  std::set<std::string> seen;
  for (const auto& address : addresses) {
    const auto vip = msg::virtual_ip::parse(address);
    if (seen.empty() && !vip.interface.empty())
      return {"The first virtual IP is on each member's VirtInterface: omit @" + vip.interface};
    if (auto out = refuse_address_form(vip.cidr, load_balanced); !out.empty())
      return out;
    if (!seen.insert(vip.ip()).second)
      return {"The virtual IP " + vip.ip() + " would be there twice: name it once, or remove the old one"};
  }
  return {};
}

std::vector<std::string> refuse_join(const msg::ha_state& posted, const enrolment_ground& ground) {
  texts out;
  check_identity(posted, ground, out);
  if (ground.current.consensus_enabled && !ground.removed) { // ENR-10
    out.push_back("This node is already a member of the cluster " + ground.current.ha_id +
                  ": remove it there first");
    return out;
  }
  check_consensus_addr(posted, ground, out);
  check_virtual_address(posted, ground, out);
  check_extra_addresses(posted, ground, out);
  if (posted.consensus_join.empty())
    out.emplace_back("ConsensusJoin is empty: the introduction names no active node; get a new one once the "
                     "cluster has an active node");
  if (posted.roots.empty() || posted.roots.front().data.empty())
    out.emplace_back("Roots are missing: get a new introduction from the cluster as a superuser");
  if (posted.token.empty())
    out.emplace_back("Token is missing: get a new introduction from the cluster as a superuser");
  return out;
}

msg::ha_state enrolled_state(msg::ha_state own, const msg::ha_state& posted, std::uint16_t api_port) {
  own.enabled = true;
  own.consensus_enabled = true;
  own.ha_id = posted.ha_id;
  own.load_balanced = posted.load_balanced;
  own.virt_addr = posted.virt_addr;
  own.virt_interface = posted.virt_interface;
  own.virt_interface_script = posted.virt_interface_script;
  own.consensus_addr = posted.consensus_addr;
  own.bind_addr = posted.bind_addr;
  own.extra_virt_addrs = posted.extra_virt_addrs;
  own.observer = posted.observer;
  if (own.api_url.empty())
    own.api_url = net::https_url(net::parse_endpoint(posted.local_addr())->address, api_port);
  return own;
}

bool repeats_enrolment(const msg::ha_state& posted, const msg::ha_state& done, bool by_ticket) {
  const bool same_node = (posted.consensus_id.empty() || posted.consensus_id == done.consensus_id) &&
                         net::same_address(posted.consensus_addr, done.consensus_addr) &&
                         posted.observer == done.observer && posted.virt_interface == done.virt_interface &&
                         posted.virt_interface_script == done.virt_interface_script;
  if (!same_node || by_ticket)
    return same_node;
  const bool same_cluster = posted.ha_id == done.ha_id &&
                            net::same_address(posted.virt_addr, done.virt_addr) &&
                            posted.load_balanced == done.load_balanced;
  if (!same_cluster || !posted.consensus_enabled) // who founds a cluster has no roots yet
    return same_cluster;
  return std::any_of(posted.roots.begin(), posted.roots.end(), [&](const msg::trust_root& root) {
    return !root.data.empty() && std::any_of(done.roots.begin(), done.roots.end(),
                                             [&](const auto& own) { return own.data == root.data; });
  });
}

bool begins_alike(const log_end& theirs, const msg::log_digest& own) {
  return theirs.index != 0 && own.error.empty() && own.asked_index == theirs.index &&
         own.chain == theirs.chain;
}

std::vector<std::string> refuse_candidate(const candidate& who, const msg::cluster_facts& cluster,
                                          const msg::member_record& own, std::size_t most_members,
                                          const std::function<bool(const std::string&)>& linked) {
  texts out;
  const auto& record = who.record;
  if (who.protocol < net::oldest_protocol || who.oldest_protocol > net::newest_protocol) // VER-03
    out.push_back("Version " + record.version + " speaks member protocol " +
                  std::to_string(who.oldest_protocol) + " to " + std::to_string(who.protocol) +
                  ", this cluster " + std::to_string(net::oldest_protocol) + " to " +
                  std::to_string(net::newest_protocol) + " (version " + own.version +
                  "): install the cluster's version on the node, then enroll it again");
  if (record.format < cluster.format()) // VER-03
    out.push_back("Version " + record.version + " reads format " + std::to_string(record.format) +
                  " of the cluster's log, which is at format " + std::to_string(cluster.format()) +
                  ": install version " + own.version + " on the node, then enroll it again");
  if (record.os != own.os || record.arch != own.arch) // VER-02
    out.push_back("The node runs " + record.os + "/" + record.arch + ", the cluster " + own.os + "/" +
                  own.arch + ": all members need the same operating system and architecture");
  if (cluster.global) { // SEL-04, CFG-06
    const auto& global = *cluster.global;
    if (who.ha_id != global.ha_id)
      out.push_back("HaID " + who.ha_id + " is not the cluster's, which is " + global.ha_id +
                    ": HaID is set once, on the first node; omit it");
    if (who.load_balanced != global.load_balanced)
      out.push_back(std::string("LoadBalanced is ") + (global.load_balanced ? "true" : "false") +
                    " in this cluster and set once, on the first node: omit it");
    if (!net::same_address(who.virt_addr, global.virt_addr))
      out.push_back("VirtAddr " + who.virt_addr + " is not the cluster's, which is " + global.virt_addr +
                    ": it is set once, on the first node; omit it");
    if (!global.load_balanced)
      check_api_port(record, own, out);
    if (!record.drp_id.empty() && record.drp_id == global.ha_id)
      out.push_back("The node's id " + record.drp_id +
                    " is also the cluster's HaID: give the node another --drp-id"); // CFG-04
  }
  for (const auto& [id, member] : cluster.members) {
    // A reinstalled server comes back with a new ConsensusID and everything else as before.
    const bool runs = id == own.consensus_id || (linked && linked(member.raft_id));
    const auto taken_by =
        member_label(id, member) +
        (runs ? ", which is running: "
              : ": if this node replaces that member, remove the member first (holdfast ha remove " + id +
                    ") or join with --replace; otherwise ");
    if (id == record.consensus_id)
      out.push_back("ConsensusID " + id + " is already a member: remove it first (holdfast ha remove)");
    if (!record.drp_id.empty() && member.drp_id == record.drp_id)
      out.push_back("The node's id " + record.drp_id + " is also the id of member " + taken_by +
                    "give each node its own --drp-id (RS_DRP_ID) and restart it"); // ENR-09
    if (net::same_address(member.consensus_addr, record.consensus_addr))
      out.push_back("ConsensusAddr " + record.consensus_addr + " is already the address of member " +
                    taken_by + "use another address");
    if (!record.api_url.empty() && net::same_address(member.api_url, record.api_url)) // CFG-03
      out.push_back("The node's API is at " + record.api_url + ", as is that of member " + taken_by +
                    "start each of the two with its own --static-ip");
  }
  if (cluster.members.size() >= most_members)
    out.push_back("The cluster has " + std::to_string(cluster.members.size()) +
                  " members, which is the maximum");
  return out;
}

std::string member_label(const std::string& consensus_id, const msg::member_record& record) {
  const auto& name = record.name.empty() ? record.drp_id : record.name;
  return name.empty() ? consensus_id : name + " (" + consensus_id + ")";
}

bool may_write_record(const msg::member_record& told, const msg::member_record* stored,
                      std::string_view caller, std::uint64_t format) {
  if (told.raft_id != caller)
    return false;
  // Its key is what the others know it by: a member comes to another one by its enrolment alone.
  const bool other_key = format >= msg::member_keys_format && stored != nullptr &&
                         !stored->public_key.empty() && stored->public_key != told.public_key;
  if (other_key)
    return false;
  return stored != nullptr ? stored->raft_id == caller
                           : raft_id_of(told.consensus_id, told.incarnation) == caller;
}

std::vector<std::string> refuse_gate(const msg::members_info& members, const msg::cluster_facts& cluster,
                                     const std::function<bool(const std::string&)>& linked) {
  texts out;
  for (const auto& member : members.members) {
    const auto raft_id = to_string(member.id);
    const auto* record = cluster.by_raft_id(raft_id);
    if (record == nullptr)
      out.push_back("Member " + raft_id + " at " + member.address +
                    " has not reported its version yet: wait " + "until it has caught up");
    else if (record->format < msg::newest_format)
      out.push_back("Member " + member_label(record->consensus_id, *record) + " at " + member.address +
                    " runs version " + record->version +
                    ", which cannot read the new format: upgrade it first");
    else if (member.id != members.self && !linked(raft_id))
      out.push_back("Member " + member_label(record->consensus_id, *record) + " at " + member.address +
                    " cannot be reached and may have been downgraded: start it, or remove it if it is "
                    "permanently lost");
  }
  return out;
}

std::string raft_id_of(std::string_view consensus_id, std::uint64_t incarnation) {
  if (incarnation <= 1)
    return std::string(consensus_id);
  if (incarnation >= first_numbered)
    return to_string(
        raft::numbered_id(incarnation, raft::parse_node_id(consensus_id).value_or(raft::node_id{})));
  auto hex = net::sha256_hex(std::string(consensus_id) + "/" + std::to_string(incarnation)).substr(0, 32);
  hex[12] = '8';
  hex[16] = 'a';
  return hex.substr(0, 8) + "-" + hex.substr(8, 4) + "-" + hex.substr(12, 4) + "-" + hex.substr(16, 4) + "-" +
         hex.substr(20);
}

std::uint64_t next_incarnation(const msg::members_info& members) {
  std::uint64_t greatest = first_numbered;
  for (const auto& one : members.members)
    greatest = std::max(greatest, raft::id_number(one.id));
  for (const auto id : members.gone)
    greatest = std::max(greatest, raft::id_number(id));
  return greatest + 1;
}

} // namespace holdfast::cluster
