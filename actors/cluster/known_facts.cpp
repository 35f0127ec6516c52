#include "actors/cluster/known_facts.hpp"

#include "util/address_map.hpp"

#include <algorithm>

namespace holdfast::cluster {

known_facts::known_facts(const loaded_facts& from)
    : state(std::make_shared<const msg::ha_state>(from.state)), records(from.records),
      told_out(from.told_out), removed_id(from.removed_id), seeds(from.seeds), incarnation(from.incarnation),
      starts(from.starts), starts_settled(from.starts_settled), copied(from.copied), enrolment(from.join) {}

void known_facts::close() {
  closed = true;
  members_.wake();
  enrolment.wake();
}

std::string known_facts::own_raft_id() const {
  if (members() && !members()->self.is_nil())
    return to_string(members()->self);
  const auto* join = enrolment.join();
  return join != nullptr ? join->raft_id : std::string();
}

std::string known_facts::to_consensus_id(const std::string& raft_id) const {
  if (raft_id.empty())
    return {};
  if (raft_id == own_raft_id())
    return state->consensus_id;
  if (const auto* record = records.by_raft_id(raft_id))
    return record->consensus_id;
  // While no state is served that has the record.
  const auto* join = enrolment.join();
  for (const auto& one : join != nullptr ? join->members : seeds) {
    if (one.raft_id == raft_id && !one.consensus_id.empty())
      return one.consensus_id;
  }
  return raft_id;
}

const msg::member_record* known_facts::active_record(const msg::consensus_status& raw) const {
  const auto* active = records.by_raft_id(raw.active_id);
  return active != nullptr ? active : records.by_raft_id(raw.leader_id);
}

std::string known_facts::api_url_of(const std::string& raft_id) const {
  if (const auto* record = records.by_raft_id(raft_id))
    return record->api_url;
  const auto found = std::ranges::find(noted_members(), raft_id, &join_member::raft_id);
  return found != noted_members().end() ? net::map_address(state->renumbering, found->api_url)
                                        : std::string();
}

bool known_facts::is_inside() const {
  return members() && !members()->removed &&
         std::ranges::any_of(members()->members,
                             [this](const msg::member_info& one) { return one.id == members()->self; });
}

std::string known_facts::public_key_of(const std::string& raft_id) const {
  if (const auto* record = records.by_raft_id(raft_id))
    return record->public_key;
  const auto found = std::ranges::find(noted_members(), raft_id, &join_member::raft_id);
  return found != noted_members().end() ? found->public_key : std::string();
}

std::uint64_t known_facts::starts_of(const std::string& raft_id) const {
  const auto* record = records.by_raft_id(raft_id);
  std::uint64_t most = record != nullptr ? record->starts : 0;
  for (const auto& seed : seeds) {
    if (seed.raft_id == raft_id)
      most = std::max(most, seed.starts);
  }
  return most;
}

} // namespace holdfast::cluster
