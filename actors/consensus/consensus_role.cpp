// The part of the consensus actor that says how this member stands: its role, its lease, and the answers to
// status calls.
#include "actors/consensus/consensus_actor.hpp"

#include "actors/consensus/silence.hpp"

#include <algorithm>
#include <chrono>

namespace holdfast::consensus {

/// An activation holds for its own term alone. So nobody is active between an election and the new leader's
/// activation.
raft::node_id consensus_impl::active_node() const {
  const auto state = core_->status();
  if (state.leader.is_nil() || active_.epoch != state.term.value || active_.node.none())
    return {};
  return raft::parse_node_id(to_string(active_.node)).value_or(raft::node_id{});
}

/// A majority answered within the lease, and every earlier holder's lease is over.
bool consensus_impl::holds_lease() const {
  const auto lease = core_->lease();
  const auto clear = core_->previous_lease_clear_at();
  return lease.until && now() < *lease.until && clear && now() >= *clear;
}

bool consensus_impl::follows_silence() const {
  return leader_silent(core_->last_leader_contact(), now(), config_.limits);
}

msg::consensus_status consensus_impl::status() const {
  msg::consensus_status status;
  if (!core_) {
    status.role = "starting";
    return status;
  }
  const auto state = core_->status();
  status.node_id = to_string(state.self);
  if (!state.leader.is_nil())
    status.leader_id = to_string(state.leader);
  // A node calls itself active only while no other node can be. After a pause its lease is over before it
  // answers anything, so a load balancer never finds two active nodes.
  if (const auto active = active_node(); !active.is_nil() && (active != state.self || holds_lease()))
    status.active_id = to_string(active);
  status.term = state.term.value;
  status.commit_index = state.commit.value;
  status.applied_index = state.applied.value;
  status.durable_index = state.durable.value;
  status.last_index = state.last.value;
  status.set_role(state.what);
  for (const auto& member : core_->members().members) {
    status.members.push_back(to_string(member.id));
    status.voters += member.voter ? 1 : 0;
  }
  status.joint = core_->members().joint;
  status.disk_full = low_space_;
  tell_health(status);
  for (const auto& peer : core_->peers()) {
    const auto silent = std::chrono::duration_cast<std::chrono::milliseconds>(now() - peer.last_heard);
    status.progress.push_back({.id = to_string(peer.id),
                               .match = peer.match.value,
                               .behind = lag_of(peer),
                               .silent_ms = silent.count(),
                               .snapshot = peer.state == raft::progress_state::snapshot});
    if (!is_stalled(peer.id))
      continue;
    const auto stalled = progress_.stalled_for(peer.id, now());
    const auto linked = linked_at_.find(peer.id);
    const auto since_contact =
        now() - (linked == linked_at_.end() ? peer.last_heard : std::max(peer.last_heard, linked->second));
    status.progress.back().stalled_ms = stalled / std::chrono::milliseconds(1);
    status.progress.back().reconnects =
        since_contact < std::min<raft::duration>(stalled - std::chrono::seconds(1), std::chrono::seconds(30));
  }
  if (core_->is_leader())
    tell_redundancy(status);
  return status;
}

/// Each voter sees a hand-over by the successor's request for its vote.
void consensus_impl::note_hand_over(const raft::message& message) {
  if (const auto* request = std::get_if<raft::vote_request>(&message.body);
      request != nullptr && request->forced)
    handed_term_ = request->asked_term;
}

void consensus_impl::tell_role() {
  if (!core_)
    return;
  note_active();
  const auto state = core_->status();
  msg::role_info role;
  role.role = state.what;
  role.term = state.term;
  role.self = state.self;
  role.leader = state.leader;
  role.active = active_node();
  role.leader_silent = silence_told_ = follows_silence();
  role.disk_full = disk_full_ || suspended_;
  role.deletions_only = deletions_only_ = lacks_space_for_writes();
  role.wanted_snapshot = wanted_snapshot();
  role.previous = config_.memory->changes.previous();
  role.slowest_match = state.durable.value;
  const auto silence = config_.limits.election_timeout_max;
  for (const auto& peer : core_->peers()) {
    role.has_followers = true;
    // A snapshot is offered to a dead member for as long as it is away, and no cut may wait for that.
    if (now() - peer.last_heard >= silence || is_too_small(digest_of(peer.id).value_or(msg::member_digest{})))
      continue;
    role.snapshot_being_sent = role.snapshot_being_sent || peer.state == raft::progress_state::snapshot;
    role.slowest_match = std::min(role.slowest_match, peer.match.value);
  }
  send(replay_, msg::role_atom::value, role);
  config_.snapshot->role.set(role);
  if (observer_of_role_)
    caf::anon_send(observer_of_role_, msg::role_atom::value, role);
}

/// Its own activation is applied, so the store has all that earlier leaders committed.
void consensus_impl::tell_readers() {
  config_.newest->set_decides_alone(core_ && core_->members().sole_voter(core_->self()) &&
                                    is_active(facts()));
}

/// Tells vip how long this node may hold the virtual address (architecture §7).
void consensus_impl::tell_lease() {
  if (!config_.vip || !core_)
    return;
  const auto lease = core_->lease();
  const auto role = core_->current_role();
  msg::lease_state told;
  told.active = letting_go_ == 0 && is_active(facts());
  told.epoch = core_->term().value;
  told.until_us = lease.until ? lease.until->us : 0;
  if (health_.requests_stand_still()) // nobody is served at the address, also where nobody else could take it
    told.until_us = std::min(told.until_us, lease_told_.until_us);
  const auto clear = core_->previous_lease_clear_at();
  told.clear_at_us = clear.value_or(raft::instant{}).us;
  told.settled = clear ? now() >= *clear : !core_->status().leader.is_nil();
  told.campaigning = role == raft::role::candidate || role == raft::role::pre_candidate;
  if (told == lease_told_)
    return;
  lease_told_ = told;
  send(config_.vip, msg::lease_atom::value, told);
}

} // namespace holdfast::consensus
