#include "actors/cluster/known_facts.hpp"

#include "util/address_map.hpp"

#include <algorithm>

namespace holdfast::cluster {

known_facts::known_facts(const loaded_facts& from)
    : state(std::make_shared<const msg::ha_state>(from.state)), told_out(from.told_out),
      removed_id(from.removed_id), seeds(from.seeds), incarnation(from.incarnation), starts(from.starts),
      starts_settled(from.starts_settled), copied(from.copied), join(from.join), records_(from.records) {}

void known_facts::set_members(const msg::members_ptr& next) {
  has_members_ = next != nullptr;
  members_ = next ? *next : msg::members_info{};
}

void known_facts::set_records(msg::cluster_facts next) {
  for (auto& [id, record] : next.members) {
    if (id != state->consensus_id)
      record.api_url = net::map_address(state->renumbering, record.api_url);
  }
  records_ = std::move(next);
}

std::string known_facts::own_raft_id() const {
  if (!members_.self.is_nil())
    return to_string(members_.self);
  return join ? join->raft_id : std::string();
}

std::string known_facts::to_consensus_id(const std::string& raft_id) const {
  if (raft_id.empty())
    return {};
  if (raft_id == own_raft_id())
    return state->consensus_id;
  if (const auto* record = records_.by_raft_id(raft_id))
    return record->consensus_id;
  // While no state is served that has the record.
  for (const auto& one : noted_members()) {
    if (one.raft_id == raft_id && !one.consensus_id.empty())
      return one.consensus_id;
  }
  return raft_id;
}

const msg::member_record* known_facts::active_record(const msg::consensus_status& raw) const {
  const auto* active = records_.by_raft_id(raw.active_id);
  return active != nullptr ? active : records_.by_raft_id(raw.leader_id);
}

std::string known_facts::api_url_of(const std::string& raft_id) const {
  if (const auto* record = records_.by_raft_id(raft_id))
    return record->api_url;
  const auto found = std::ranges::find(noted_members(), raft_id, &join_member::raft_id);
  return found != noted_members().end() ? net::map_address(state->renumbering, found->api_url)
                                        : std::string();
}

bool known_facts::is_inside() const {
  return !members_.removed && std::ranges::count(members_.members, members_.self, &msg::member_info::id) > 0;
}

std::string known_facts::public_key_of(const std::string& raft_id) const {
  if (const auto* record = records_.by_raft_id(raft_id))
    return record->public_key;
  const auto found = std::ranges::find(noted_members(), raft_id, &join_member::raft_id);
  return found != noted_members().end() ? found->public_key : std::string();
}

std::uint64_t known_facts::starts_of(const std::string& raft_id) const {
  const auto* record = records_.by_raft_id(raft_id);
  std::uint64_t most = record != nullptr ? record->starts : 0;
  for (const auto& seed : seeds) {
    if (seed.raft_id == raft_id)
      most = std::max(most, seed.starts);
  }
  return most;
}

} // namespace holdfast::cluster
