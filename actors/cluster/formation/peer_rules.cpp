#include "actors/cluster/formation/peer_rules.hpp"

#include <algorithm>

namespace holdfast::cluster {

namespace {

using kind = peer_problem::kind;

peer_problem not_member(const std::string& peer, const std::string& why) {
  return {
      kind::not_member, peer + " is in its RS_HA_PEERS, but is not a member (" + why + ")",
      "start or repair that host, where holdfast status gives details; if it is gone for good, take it off "
      "RS_HA_PEERS on all hosts and restart them in turn"};
}

peer_problem second_cluster(const msg::peer_status& own, const std::string& peer,
                            const msg::peer_status& other) {
  if (other.recovered_from == own.cluster_id)
    return {kind::second_cluster, peer + " belongs to a second cluster, which was recovered from this one",
            "back up or copy what you need of both; a backup of this one needs --allow-stale. To keep the "
            "recovered cluster, stop the members of this "
            "one and run "
            "holdfast ha reset on them. To keep this one, do that on the members of the other"};
  if (own.recovered_from == other.cluster_id)
    return {kind::second_cluster, peer + " still runs the cluster that this one was recovered from",
            "stop the daemon on that host, run holdfast ha reset there, and start it again"};
  const auto name = other.cluster_name.empty() ? other.cluster_id : other.cluster_name;
  return {kind::second_cluster, peer + " has the shared secret, but belongs to a second cluster, " + name,
          "check DNS and RS_HA_PEERS, and give each cluster its own secret. If both clusters are of this "
          "site, choose "
          "one, then stop the members of the other and run holdfast ha reset on them"};
}

peer_problem judge_member(const msg::peer_status& own, const std::string& peer,
                          const msg::peer_status& other) {
  if (other.cluster_id != own.cluster_id)
    return second_cluster(own, peer, other);
  if (const auto name = other_name_of(peer, other); !name.empty())
    return not_member(peer, "that name leads to the member " + name);
  // The digest also covers the address, of which a member that lags has an earlier one.
  const bool lags = !other.cluster_addresses.empty() && other.cluster_addresses != own.cluster_addresses;
  if (other.settings != own.settings && !lags)
    return {kind::settings_differ, peer + " has another RS_HA_PEERS",
            "list all hosts in RS_HA_PEERS on each of them, and restart in turn those that you change"};
  return {};
}

std::string describe_outsider(const msg::peer_status& status) {
  if (status.stage == peer_stage::removed)
    return "it was removed, and stays out until it is reset";
  return status.trouble.empty() ? "it is " + status.stage : status.trouble;
}

} // namespace

const msg::member_record* find_listed_member(const resolved_peer& peer, const msg::cluster_facts& records) {
  const auto is_listed = [&peer](std::string_view host) {
    return host == peer.entry.address || std::ranges::count(peer.ips, host) > 0;
  };
  for (const auto& [id, member] : records.members) {
    const auto api =
        net::parse_host_port(std::string_view(member.api_url).substr(member.api_url.rfind('/') + 1));
    if (api && api->port == peer.entry.port &&
        (is_listed(api->address) || is_listed(net::without_port(member.consensus_addr))))
      return &member;
  }
  return nullptr;
}

peer_problem judge_peer(const msg::peer_status& own, const polled_peer& other, peer_standing standing) {
  if (!other.response && standing == peer_standing::no_member)
    return not_member(other.peer, other.response.error());
  if (!other.response && other.response.error() == other_secret_text)
    return {kind::settings_differ, other.peer + " has another shared secret, or none",
            "give all hosts the same RS_HA_SECRET or RS_HA_SECRET_FILE, or a replaced host may be unable to "
            "join"};
  if (!other.response)
    return {};
  const auto& status = *other.response;
  if (status.stage == peer_stage::member)
    return judge_member(own, other.peer, status);
  const bool on_its_way = status.stage == peer_stage::joining || status.stage == peer_stage::starting;
  if (standing == peer_standing::linked || (standing == peer_standing::unlinked && on_its_way))
    return {};
  return not_member(other.peer, describe_outsider(status));
}

std::string successor_at(const msg::peer_status& own, const polled_peer& other, std::string before) {
  if (!other.response || other.response->stage == peer_stage::starting ||
      other.response->stage == peer_stage::removed)
    return before;
  const auto& status = *other.response;
  // A member that has just started may not have read its records yet.
  return status.recovered_from == own.cluster_id || status.cluster_id == before ? status.cluster_id
                                                                                : std::string();
}

} // namespace holdfast::cluster
