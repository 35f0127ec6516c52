#include "actors/etcd/member_info.hpp"

#include "etcd/execute.hpp"
#include "etcd/maintenance.hpp"
#include "net/http/http_client.hpp"
#include "util/ip_text.hpp"

#include <fmt/format.h>

namespace holdfast::etcd {

pb::MemberListResponse list_members(const context& shared, const keyspace& keys, const call_origin& origin) {
  pb::MemberListResponse out;
  set_header(keys.head, shared.role.member_id(), *out.mutable_header());
  const auto& routing = shared.role.routing();
  if (origin.local_port != 0 || routing.known.size() < 2) {
    auto& member = *out.add_members();
    member.set_id(shared.role.member_id());
    member.set_name(shared.parts.name);
    member.add_clienturls(fmt::format("{}://{}:{}", origin.local_port != 0 ? "http" : "https",
                                      net::url_host(net::canonical_address(origin.local_ip)),
                                      origin.local_port != 0 ? origin.local_port : shared.parts.port));
    return out;
  }
  for (const auto& known : routing.known) {
    auto& member = *out.add_members();
    member.set_id(stable_id(known.consensus_id));
    member.set_name(known.name);
    member.set_islearner(known.observer);
    std::string why;
    if (const auto url = net::parse_url(known.api_url, 443, why)) {
      const auto announced = announced_port(keys, known.consensus_id);
      member.add_peerurls(known.api_url);
      member.add_clienturls(fmt::format("https://{}:{}", net::url_host(url->host),
                                        announced != 0 ? announced : shared.parts.port));
    }
  }
  return out;
}

pb::StatusResponse member_status(const member_role& role, const keyspace& keys) {
  pb::StatusResponse out;
  set_header(keys.head, role.member_id(), *out.mutable_header());
  out.set_version(std::string(reported_version));
  out.set_storageversion(out.version());
  out.set_dbsize(
      std::max<std::int64_t>(static_cast<std::int64_t>(keys.head.bytes), 1)); // etcdctl divides by it
  out.set_dbsizeinuse(out.dbsize() - static_cast<std::int64_t>(keys.head.bytes - keys.head.live_bytes));
  out.set_dbsizequota(static_cast<std::int64_t>(keys.head.quota));
  out.set_raftindex(keys.view().applied_index());
  out.set_raftappliedindex(keys.view().applied_index());
  out.set_raftterm(keys.head.term);
  out.set_islearner(std::ranges::any_of(role.routing().known, [&role](const auto& one) {
    return one.observer && one.consensus_id == role.routing().self_id;
  }));
  if (role.has_leader())
    out.set_leader(stable_id(role.active_id()));
  else
    out.add_errors(std::string(errors::no_leader.text));
  if (quota_level_of(keys.head) == quota_level::full)
    out.add_errors(std::string(errors::no_space.text));
  return out;
}

} // namespace holdfast::etcd
