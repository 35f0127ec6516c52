#include "actors/rotation/trust_records.hpp"

#include "crypto/trust_roots.hpp"
#include "store/standby_records.hpp"

#include <algorithm>

namespace holdfast::rotation {

trust_picture read_picture(const msg::cluster_facts& facts) {
  trust_picture out;
  for (const auto& root : facts.roots) {
    const auto cert = net::to_certificate(root);
    const auto& info = cert.info();
    out.roots.push_back({info.root_number, info.made(), info.not_after});
  }
  out.cut_below = facts.trust.cut_below;
  out.drop = facts.trust.drop;
  for (const auto& [id, member] : facts.members)
    out.members.push_back({id, msg::parse_rank(member.trust_rank).value_or(msg::trust_rank{}), false});
  return out;
}

void add_standbys(const msg::object_view& view, trust_picture& to) {
  view.scan(msg::cluster_prefix, msg::standby_keys, [&to](std::string_view key, const msg::object_ref&) {
    if (!key.starts_with(msg::standby_keys))
      return false;
    const std::string node(key.substr(msg::standby_keys.size()));
    const bool member = std::ranges::any_of(
        to.members, [&node](const member_trust& one) { return one.consensus_id == node; });
    if (!member)
      to.members.push_back({node, {}, false});
    return true;
  });
}

std::vector<msg::trust_root> apply_step(const msg::cluster_facts& facts, const planned_step& step,
                                        const rotation_options& options, wall_time now) {
  std::vector<msg::trust_root> out;
  for (const auto number : step.keep) {
    const auto found = std::ranges::find_if(facts.roots, [number](const msg::trust_root& root) {
      return net::to_certificate(root).info().root_number == number;
    });
    if (found != facts.roots.end())
      out.push_back(*found);
  }
  if (step.step == root_step::spread) {
    const auto cluster = facts.global ? facts.global->cluster_id : std::string();
    out.push_back(net::to_root(net::make_root(cluster, now, step.number, options.root_life)));
  }
  return out;
}

msg::trust_status describe(const msg::cluster_facts& facts, const trust_picture& picture) {
  msg::trust_status out;
  out.roots = net::describe(net::to_certificates(facts.roots));
  for (auto& root : out.roots) {
    for (const auto& member : picture.members) {
      if (member.rank.newest >= root.number)
        root.believed.push_back(member.consensus_id);
    }
  }
  out.behind = members_behind(picture);
  return out;
}

} // namespace holdfast::rotation
