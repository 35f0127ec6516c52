#include "actors/cluster/routing.hpp"

#include "actors/cluster/formation/peer_watch.hpp"
#include "actors/cluster/own_record.hpp"
#include "net/peer/peer_hello.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

/// A removed node shows only itself: its list is stale, and clients must not take it for a part of that cluster.
std::vector<msg::routed_member> routing::shown_members() const {
  if (!life_.is_removed())
    return known_members(known_, config_);
  const auto& own = *known_.state;
  return {{own.consensus_id, name_of_member(own.consensus_id, known_, config_), known_.own_raft_id(),
           own.api_url, config_.api_fingerprint(), own.observer, false}};
}

void routing::show() {
  if (!config_.routing || known_.closed)
    return;
  publish();
  auto now = std::make_shared<msg::routing_view>();
  now->clustered = known_.state->consensus_enabled;
  now->forming = known_.forming && !now->clustered;
  now->hold = hold_of(known_, config_);
  now->self_id = known_.state->consensus_id;
  now->disk_full = known_.role.disk_full || known_.role.deletions_only;
  if (const auto own = net::parse_endpoint(known_.state->local_addr()))
    now->own_ip = own->address;
  now->removed = life_.is_removed();
  if (known_.has_members()) {
    now->joint = known_.members().joint;
    for (const auto& member : known_.members().members) {
      now->members.insert(to_string(member.id));
      if (member.votes)
        now->voters.insert(to_string(member.id));
      const auto spoken = known_.protocols.find(to_string(member.id));
      if (spoken != known_.protocols.end() && known_.is_linked(spoken->first) &&
          spoken->second < net::protocol_that_skips)
        now->without_files = known_.to_consensus_id(spoken->first);
    }
  }
  if (!known_.role.leader.is_nil())
    now->leader_id = known_.to_consensus_id(to_string(known_.role.leader));
  if (!known_.role.active.is_nil() && !now->removed) {
    now->active_raft = to_string(known_.role.active);
    now->active_id = known_.to_consensus_id(now->active_raft);
    now->active = known_.role.holds_activation() && known_.role.role == raft::role::leader;
    now->active_silent = known_.role.leader_silent && known_.role.active == known_.role.leader;
    if (const auto* record = known_.records().by_raft_id(now->active_raft))
      now->active_url = record->api_url;
  }
  now->credentials = links_.shown();
  for (const auto& node : pair_nodes(known_, config_))
    now->known.push_back(
        {node.id, node.name, {}, node.api_url, node.api_fingerprint, node.observer, node.active});
  if (now->known.empty())
    now->known = shown_members();
  if (now->removed) {
    journalled_.clear();
  } else if (now->clustered) {
    journal_members(now->known);
  }
  const auto before = config_.routing->get();
  if (before && *before == *now)
    return;
  config_.routing->set(std::move(now));
}

void routing::journal_members(const std::vector<msg::routed_member>& now) {
  if (now.empty() || !known_.has_members())
    return;
  const auto tell = [this](const char* event, const msg::routed_member& one, const char* what) {
    msg::log_line(event)
        .with("member", one.consensus_id)
        .with("name", one.name)
        .with("index", known_.members().index)
        .journal(one.name + what)
        .info();
  };
  for (const auto& one : now) {
    const auto before = std::ranges::find(journalled_, one.raft_id, &msg::routed_member::raft_id);
    if (one.votes && !journalled_.empty() && (before == journalled_.end() || !before->votes))
      tell("member_votes", one, " is a voting member");
  }
  for (const auto& one : journalled_) {
    if (one.consensus_id != known_.state->consensus_id &&
        std::ranges::count(now, one.raft_id, &msg::routed_member::raft_id) == 0)
      tell("member_gone", one, " is no longer a member");
  }
  for (const auto& one : std::exchange(journalled_, now)) { // its record may go before its place does
    const auto same = std::ranges::find(journalled_, one.raft_id, &msg::routed_member::raft_id);
    if (same != journalled_.end() && same->name == same->consensus_id)
      same->name = one.name;
  }
}

} // namespace holdfast::cluster
