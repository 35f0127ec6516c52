// Heartbeat rounds. A round is answered without the disk; one that a quorum answered proves that at its
// sending time nobody else led. It confirms reads (thesis §6.4), extends the lease, and its absence ends the
// leadership (check-quorum, §6.2).
// Requirements: CON-02, CON-03.
#include <raft/core.hpp>
#include <raft/quorum.hpp>

#include <algorithm>

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "unsafe_fault.hpp"
#endif

namespace holdfast::raft {
namespace {
constexpr std::size_t max_open_rounds = 256;
}

void core::on(const message& m, const heartbeat& b) {
  if (!leader_heard(m, b.handover_epoch, b.lease))
    return;
  remember_lease();
  const bool installing = incoming_ && incoming_->installing;
  if (!installing && !blank()) {
    recovery_contact(b.leader_last, b.recovery_mark == recovery_mark_);
    commit_to(b.commit);
  }
  if (b.round != 0)
    send_answer(m.from, heartbeat_answer(b.round));
}

heartbeat_response core::heartbeat_answer(std::uint64_t round) const {
  return {round, state_.recovering, state_.recovering ? recovery_mark_ : 0, log_.last_index()};
}

void core::on(const message& m, const heartbeat_response& b) {
  leader_role* lead = leading();
  progress* p = lead ? lead->find(m.from) : nullptr;
  if (!p)
    return;
  const bool was_silent = !recently_heard(*p);
  const bool whole_again = p->recovering && !b.recovering;
  p->last_heard = now_;
  p->recovering = b.recovering;
  p->recovery_mark = b.recovery_mark;
  if (b.round > p->answered_round && b.round <= lead->round) {
    if (b.round == p->timed_round) {
      const bool idle = !p->snapshot && p->next > commit_ && p->inflight.bytes().value < bulk_window::least;
      p->window.probed(now_ - p->timed_round_sent, idle, now_);
    }
    p->answered_round = b.round;
    round_answered();
  }
  // The peer lost entries that it had acknowledged, while its link stayed up. Nothing else would show that as
  // long as there is nothing new to send.
  if (b.recovering && b.last_index < p->match && p->state != progress_state::snapshot) {
    p->match = b.last_index;
    p->become_probe();
    replicate_to(*p);
  }
  // The peer is back after a silence. Messages sent meanwhile are lost, so send again without waiting for the
  // retry clock.
  if (was_silent && p->state == progress_state::probe) {
    p->probe_pending = false;
    replicate_to(*p);
  }
  // Entries that the peer acknowledged while it was recovering count from now on. Perhaps no further message
  // follows that would make the leader count.
  if (whole_again)
    advance_commit();
}

void core::start_round() {
  leader_role& lead = *leading();
  ++lead.round;
  lead.next_heartbeat = now_ + limits_.heartbeat_interval;
  const duration lease = lease_to_claim();
  lead.rounds.push_back({lead.round, now_, lead.handover_epoch, lease});
  if (lead.rounds.size() > max_open_rounds)
    lead.rounds.pop_front();
  if (!lead.new_reads.empty() && commit_ >= lead.first_own) {
    // The commit index as it is now is at least what it was when any of these reads was asked.
    lead.batches.push_back({lead.round, commit_, std::move(lead.new_reads)});
    lead.new_reads.clear();
  }
  for (progress& p : lead.peers)
    if (p.answered_round >= p.timed_round || !recently_heard(p)) {
      p.timed_round = lead.round;
      p.timed_round_sent = now_;
    }
  for (const progress& p : lead.peers)
    send(p.id, heartbeat{.round = lead.round,
                         .commit = std::min(commit_, p.match),
                         .leader_last = log_.last_index(),
                         .handover_epoch = lead.handover_epoch,
                         .recovery_mark = p.recovery_mark,
                         .lease = lease});
  round_answered();
}

void core::round_answered() {
  leader_role& lead = *leading();
  const auto answered = quorum_value<std::uint64_t>(members(), [&](node_id id) -> std::uint64_t {
    if (id == self_)
      return lead.round;
#ifdef HOLDFAST_UNSAFE_FAULTS
    if (unsafe_fault("endless-lease"))
      return lead.round;
#endif
    const progress* p = lead.find(id);
    return p && !p->recovering ? p->answered_round : 0;
  });
  if (answered <= lead.confirmed_round)
    return;
  lead.confirmed_round = answered;
  while (!lead.rounds.empty() && lead.rounds.front().round <= answered) {
    const sent_round r = lead.rounds.front();
    lead.rounds.pop_front();
    // A handover, once ordered, may happen at any time until its epoch is over: no lease meanwhile.
    if (r.round == answered && !lead.transfer && r.handover_epoch == lead.handover_epoch)
      extend_lease(r);
  }
  finish_reads();
}

bool core::recently_heard(const progress& p) const {
  return now_ - p.last_heard < limits_.election_timeout_min;
}

bool core::alive(node_id id) const {
  if (id == self_)
    return true;
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (unsafe_fault("endless-lease"))
    return true;
#endif
  const progress* p = leading()->find(id);
  return p && recently_heard(*p);
}

void core::leader_timers(bool after_pause) {
  if (!has_quorum(members(), [this](node_id id) { return alive(id); })) {
    resign("no contact with a majority");
    // A leader that was only paused hears of its successor within a heartbeat, and what became of its
    // proposals with the next one. A leader that is cut off hears nothing: its clients should soon turn to
    // other members.
    if (outcome_deadline_)
      outcome_deadline_ = std::min(*outcome_deadline_, now_ + limits_.heartbeat_interval * 2);
    return;
  }
  leader_role& lead = *leading();
  if (lead.lease_until && now_ >= *lead.lease_until)
    drop_lease();
  if (after_pause)
    requeue_reads();
  if (lead.transfer) {
    if (now_ >= lead.transfer->deadline)
      end_transfer(outcome_status::surely_not, "the successor did not take over in time");
    else
      push_transfer();
    if (!leading())
      return;
  }
  if (now_ >= lead.next_heartbeat)
    start_round();
  for (progress& p : lead.peers) {
    retry_appends(p);
    if (p.state == progress_state::snapshot)
      retry_snapshot(p);
  }
  notify_departing();
}

} // namespace holdfast::raft
