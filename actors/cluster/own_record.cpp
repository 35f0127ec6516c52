#include "actors/cluster/own_record.hpp"

#include "actors/runtime/shared/space_tracker.hpp"
#include "nodefiles/address_choice.hpp"
#include "store/entry_kinds.hpp"
#include "util/base64.hpp"
#include "util/wall_clock.hpp"
#include <algorithm>

namespace holdfast::cluster {

msg::member_record record_of(const msg::ha_state& as, const known_facts& known,
                             const cluster_config& config) {
  msg::member_record out;
  if (const auto stored = known.records().members.find(as.consensus_id);
      stored != known.records().members.end())
    out = stored->second;
  else
    out.joined_ms = static_cast<std::uint64_t>(msg::wall_ms());
  if (known.starts_settled)
    out.starts = known.starts;
  out.consensus_id = as.consensus_id;
  out.raft_id = known.own_raft_id();
  out.incarnation = known.incarnation;
  out.drp_id = config.drp_id;
  out.name = config.name;
  out.consensus_addr = as.consensus_addr;
  out.api_url = as.api_url;
  out.api_fingerprint = config.api_fingerprint();
  out.virt_interface = as.virt_interface;
  out.virt_interface_script = as.virt_interface_script;
  out.observer = as.observer;
  out.public_key = net::to_base64(config.member_key.public_raw());
  out.trust_rank = known.trust_rank;
  if (const auto has = config.tracker ? config.tracker->own().has : space::capacity{}; has.disk != 0 && has.disk < space::unlimited)
    out.capacity = space::capacity_to_record(has, out.capacity);
  out.format = msg::newest_format;
  out.version = HOLDFAST_VERSION;
  out.os = "linux";
#ifdef __aarch64__
  out.arch = "arm64";
#else
  out.arch = "amd64";
#endif
  return out;
}

bool has_foreign_key(const known_facts& known, const cluster_config& config) {
  const auto stored = known.records().members.find(known.state->consensus_id);
  return known.records().format() >= msg::member_keys_format && stored != known.records().members.end() &&
         !stored->second.public_key.empty() &&
         stored->second.public_key != net::to_base64(config.member_key.public_raw());
}

std::string name_of_member(const std::string& consensus_id, const known_facts& known,
                           const cluster_config& config) {
  return name_of_member(consensus_id, *known.state, known.records(), config.name);
}

std::string name_of_member(const std::string& consensus_id, const msg::ha_state& own,
                           const msg::cluster_facts& records, const std::string& own_name) {
  if (consensus_id == own.consensus_id && !own_name.empty())
    return own_name;
  const auto found = records.members.find(consensus_id);
  if (found == records.members.end() || (found->second.name.empty() && found->second.drp_id.empty()))
    return consensus_id;
  return found->second.name.empty() ? found->second.drp_id : found->second.name;
}

std::vector<msg::routed_member> known_members(const known_facts& known, const cluster_config& config) {
  std::vector<msg::routed_member> out;
  for (const auto& member : known.members().members) {
    auto& one = out.emplace_back();
    one.raft_id = to_string(member.id);
    one.consensus_id = known.to_consensus_id(one.raft_id);
    one.name = name_of_member(one.consensus_id, known, config);
    one.api_url =
        one.consensus_id == known.state->consensus_id ? known.state->api_url : known.api_url_of(one.raft_id);
    if (const auto* record = known.records().by_raft_id(one.raft_id))
      one.api_fingerprint = record->api_fingerprint;
    one.observer = member.observer;
    one.votes = member.votes;
  }
  return out;
}

msg::ha_state without_inferred_url(msg::ha_state state, const cluster_config& config) {
  if (!config.has_static_ip && !state.enabled && state.consensus_addr.empty())
    state.api_url.clear();
  return state;
}

std::vector<msg::pair_node> pair_nodes(const known_facts& known, const cluster_config& config) {
  const auto place = config.place ? config.place->get() : nullptr;
  const auto& own = *known.state;
  if (!place || !place->paired || own.consensus_enabled)
    return {};
  auto out = place->others;
  out.push_back({own.consensus_id, config.name, own.api_url, config.api_fingerprint(), own.observer, true,
                 place->serves});
  std::ranges::sort(out, {}, &msg::pair_node::id);
  return out;
}

msg::ha_state state_to_enrol(const msg::ha_state& own, const msg::ha_state& posted,
                             const cluster_config& config) {
  auto out = without_inferred_url(own, config);
  if (posted.option_overrides != own.option_overrides || posted.bind_addr != own.bind_addr ||
      (config.static_ip.empty() && !own.consensus_addr.empty()))
    out.api_url = advertised_api_url(posted, config.static_ip, config.api_port);
  out.option_overrides = posted.option_overrides;
  out.renumbering.clear();
  return out;
}

msg::result<msg::member_record> find_named_member(const msg::cluster_facts& cluster,
                                                  const std::string& name) {
  const msg::member_record* found = nullptr;
  for (const auto& [id, record] : cluster.members) {
    if ((id == name || record.name == name) && std::exchange(found, &record) != nullptr)
      return msg::failure("Several members are called " + name +
                          ": give the ConsensusID from holdfast ha peers");
  }
  if (found == nullptr)
    return msg::failure("No member is called '" + name + "': holdfast ha peers lists them");
  return *found;
}

std::string needs_setup_format(const msg::ha_state& state, const msg::cluster_facts& records,
                               std::string_view feature) {
  if (!state.consensus_enabled)
    return "This node is not in a cluster: run the command on a member, or holdfast ha init to create one";
  if (!records.global)
    return "This node has not loaded the cluster's settings yet: try again in a moment";
  if (records.format() >= msg::setup_format)
    return {};
  return "The cluster's log format does not support " + std::string(feature) +
         ": upgrade all members, then run holdfast ha upgrade --finish";
}

msg::cluster_answer report_setup(const known_facts& known, const cluster_config& config,
                                 const std::string& progress) {
  const auto& state = *known.state;
  msg::setup_report out{.stage = !progress.empty()         ? "waiting"
                                 : state.consensus_enabled ? "member"
                                                           : "standalone",
                        .progress = progress.empty() ? std::nullopt : std::optional(progress),
                        .ha_id = state.ha_id,
                        .name = config.name,
                        .consensus_id = state.consensus_id,
                        .consensus_addr = state.consensus_addr,
                        .bind_addr = state.local_addr(),
                        .api_url = state.api_url,
                        .active_uri = state.active_uri,
                        .virt_addr = state.virt_addr,
                        .virt_interface = state.virt_interface,
                        .observer = state.observer};
  if (!state.virt_interface_script.empty())
    out.script = state.virt_interface_script;
  for (const auto& extra : state.extra_virt_addrs) {
    auto vip = msg::virtual_ip::parse(extra);
    if (const auto link = known.vip_interfaces.find(extra); link != known.vip_interfaces.end())
      vip.interface = link->second;
    out.extra.push_back(vip.text());
  }
  return {progress.empty() ? msg::outcome::done : msg::outcome::pending, {}, out};
}

} // namespace holdfast::cluster
