#include <raft/core.hpp>
#include <raft/quorum.hpp>

#include <algorithm>
#include <cassert>

namespace holdfast::raft {

message core::envelope(node_id to, message_body body) const {
  std::uint8_t version = protocol_version;
  if (auto* beat = std::get_if<heartbeat>(&body); beat && beat->lease > duration{0}) {
    const bool reads = std::find(read_leases_.begin(), read_leases_.end(), to) != read_leases_.end();
    version = reads ? version_with_lease : protocol_version;
    beat->lease = reads ? beat->lease : duration{0};
  }
  return {cluster_, self_, to, version, state_.term, std::move(body)};
}

void core::send(node_id to, message_body body) {
  out_->send_now.push_back(envelope(to, std::move(body)));
}

/// A promise about the disk: leaves when everything handed to the disk so far is durable.
void core::send_durably(node_id to, message_body body) {
  if (persists_.empty()) {
    send(to, std::move(body));
    return;
  }
  open_persist();
  out_->send_after_persist.push_back(envelope(to, std::move(body)));
}

/// An answer that speaks for the current term and lease, hence waits for them to be durable, but not for
/// entries.
void core::send_answer(node_id to, message_body body) {
  if (durable_state_.term == state_.term && durable_state_.lease == state_.lease)
    send(to, std::move(body));
  else
    send_durably(to, std::move(body));
}

persist_request& core::open_persist() {
  persist_request& p = out_->persist;
  if (p.sequence == 0 || persists_.empty() || persists_.back().sequence != p.sequence) {
    p.sequence = ++persist_sequence_;
    persists_.push_back({p.sequence, {}, std::nullopt, now_});
  }
  return p;
}

void core::set_state(term_t term, node_id vote) {
  assert(term >= state_.term);
  assert(term > state_.term || state_.vote.is_nil() || state_.vote == vote);
  state_.term = term;
  state_.vote = vote;
  persist_state();
}

void core::persist_state() {
  open_persist().state = state_;
  persists_.back().state = state_;
}

void core::persist_entry(const entry& e) {
  open_persist().entries.push_back(e);
  persists_.back().last = e.index;
}

void core::handle(const ev::persisted& e) {
  if (persists_.empty() || e.sequence < persists_.front().sequence)
    return;
  if (e.sequence > persists_.back().sequence) {
    fail("a persist was reported that was never asked for");
    return;
  }
  while (!persists_.empty() && persists_.front().sequence <= e.sequence) {
    const pending_persist& done = persists_.front();
    durable_ = std::max(durable_, done.last);
    if (done.state || done.last != index_t{})
      last_write_ = now_ - done.issued;
    if (done.state)
      durable_state_ = *done.state;
    persists_.pop_front();
  }
  assert(durable_ <= log_.last_index());
  check_disk();
  if (std::holds_alternative<candidate_role>(role_)) {
    own_vote_is_durable();
    count_votes();
  }
  if (leading())
    advance_commit();
}

duration core::disk_wait() const {
  return persists_.empty() ? duration{0} : now_ - persists_.front().issued;
}

/// The time that a new or repaired member needs to catch up says nothing about its disk.
void core::measure_peers() {
  for (progress& p : leading()->peers) {
    if (p.recovering || p.state == progress_state::snapshot || !members().is_voter(p.id))
      p.latency = {};
    else
      p.latency.observe(p.match, log_.last_index(), now_, limits_.slow_disk_memory);
  }
}

/// Whether a quorum without this leader is ahead of its disk, and has recently stored every entry within `limit`.
bool core::others_store_within(duration limit) const {
  return has_quorum(members(), [&](node_id id) {
    const progress* p = leading()->find(id);
    return p && !p->recovering && recently_heard(*p) && p->match > durable_ &&
           p->latency.recent(now_, limits_.slow_disk_memory) <= limit;
  });
}

/// A node whose disk stalls does not campaign. A leader resigns only if the others can do better without it. Otherwise
/// an election would fail the writes under way, cost several slow syncs, and end with a leader that is as slow.
/// Staying is safe because the leader counts only its durable entries toward a commit.
void core::check_disk() {
  const duration age = disk_wait();
  stalled_ = age > limits_.disk_stall_limit;
  if (!stalled_ || !leading())
    return;
  const bool hangs = age > limits_.disk_hang_limit;
  if (others_store_within(hangs ? limits_.disk_hang_limit / 2 : limits_.slow_write_limit()))
    resign_for_disk("the disk stalls");
}

void core::handle(const ev::disk_full& e) {
  disk_full_ = e.full;
  if (disk_full_ && leading())
    resign_for_disk("the disk is full");
}

} // namespace holdfast::raft
