// Linearizable reads without the log (thesis §6.4). A read is served at the commit index of a round that was
// sent after the read was asked. Rounds grow within a leadership and carry its term, so an answer can never
// confirm another read than the one it was sent for. A read does not wait for the rounds before its own: up to
// max_read_rounds are under way, and what comes beyond them forms the next batch. So the host decides how
// many reads share a round, by asking once for all of them.
#include <raft/core.hpp>

#include <algorithm>
#include <iterator>

namespace holdfast::raft {

namespace {

read_outcome refused_read(context_id context, const char* reason) {
  return {.context = context, .ok = false, .index = {}, .reason = reason};
}

void refuse_reads(const std::vector<waiting_read>& reads, const char* reason, output& out) {
  for (const waiting_read& r : reads)
    out.reads.push_back(refused_read(r.context, reason));
}

read_index_response unconfirmed(std::uint64_t session, std::uint64_t sequence) {
  return {.session = session, .sequence = sequence, .ok = false, .index = {}};
}

} // namespace

void core::handle(const ev::read& e) {
  waiting_read r;
  r.context = e.context;
  r.asked = now_;
  if (leading()) {
    add_read(r);
    return;
  }
  if (leader().is_nil() || forwarded_.waiting.size() >= limits_.max_pending_reads) {
    out_->reads.push_back(
        refused_read(e.context, leader().is_nil() ? "no leader is known" : "too many reads wait"));
    return;
  }
  forwarded_.waiting.push_back(r);
  forward_reads();
}

void core::add_read(waiting_read r) {
  leader_role& lead = *leading();
  if (lead.new_reads.size() >= limits_.max_pending_reads) {
    if (r.remote.is_nil())
      out_->reads.push_back(refused_read(r.context, "too many reads wait"));
    else
      send(r.remote, unconfirmed(r.session, r.sequence));
    return;
  }
  lead.new_reads.push_back(r);
}

/// Starts the next batch unless too many are on their way. Before the first entry of the own term is committed the
/// commit index may be behind what an earlier leader has acknowledged.
void core::push_reads() {
  leader_role& lead = *leading();
  if (!lead.new_reads.empty() && lead.batches.size() < max_read_rounds && commit_ >= lead.first_own)
    start_round();
}

void core::finish_reads() {
  leader_role& lead = *leading();
  while (!lead.batches.empty() && lead.batches.front().round <= lead.confirmed_round) {
    const read_batch& batch = lead.batches.front();
    for (const waiting_read& r : batch.reads) {
      if (r.remote.is_nil())
        out_->reads.push_back({r.context, true, batch.index, ""});
      else
        send(r.remote, read_index_response{r.session, r.sequence, true, batch.index});
    }
    lead.batches.pop_front();
  }
}

/// After a pause of this process: what was sent before it proves too little; ask again.
void core::requeue_reads() {
  leader_role& lead = *leading();
  while (!lead.batches.empty()) {
    auto& reads = lead.batches.back().reads;
    lead.new_reads.insert(lead.new_reads.begin(), reads.begin(), reads.end());
    lead.batches.pop_back();
  }
}

void core::fail_reads(const char* reason) {
  leader_role& lead = *leading();
  const auto fail_one = [&](const waiting_read& r) {
    if (r.remote.is_nil())
      out_->reads.push_back(refused_read(r.context, reason));
  };
  for (const read_batch& batch : lead.batches)
    std::for_each(batch.reads.begin(), batch.reads.end(), fail_one);
  std::for_each(lead.new_reads.begin(), lead.new_reads.end(), fail_one);
  lead.batches.clear();
  lead.new_reads.clear();
}

void core::forward_reads() {
  if (forwarded_.out.size() >= max_read_rounds || forwarded_.waiting.empty() || leader().is_nil() ||
      leading())
    return;
  forwarded_.out.push_back({++forwarded_.sequence, now_, std::move(forwarded_.waiting)});
  forwarded_.waiting.clear();
  send_answer(leader(), read_index_request{forwarded_.session, forwarded_.out.back().sequence});
}

void core::on(const message& m, const read_index_request& b) {
  if (!leading()) {
    send_answer(m.from, unconfirmed(b.session, b.sequence));
    return;
  }
  waiting_read r;
  r.remote = m.from;
  r.session = b.session;
  r.sequence = b.sequence;
  r.asked = now_;
  add_read(r);
}

/// An answer serves its own batch and all earlier ones, since their reads were asked before its question left.
void core::on(const message&, const read_index_response& b) {
  auto& asked = forwarded_.out;
  const auto answered = std::ranges::find(asked, b.sequence, &forwarded_reads::batch::sequence);
  if (b.session != forwarded_.session || answered == asked.end())
    return;
  const auto end = std::next(answered);
  for (auto batch = asked.begin(); batch != end; ++batch)
    for (const waiting_read& r : batch->reads)
      out_->reads.push_back({r.context, b.ok, b.index, b.ok ? "" : "the leader could not confirm the read"});
  asked.erase(asked.begin(), end);
  forward_reads();
}

void core::fail_forwarded(const char* reason) {
  for (const forwarded_reads::batch& batch : forwarded_.out)
    refuse_reads(batch.reads, reason, *out_);
  refuse_reads(forwarded_.waiting, reason, *out_);
  forwarded_.out.clear();
  forwarded_.waiting.clear();
}

void core::expire_reads() {
  auto& asked = forwarded_.out;
  while (!asked.empty() && now_ - asked.front().reads.front().asked >= limits_.read_timeout) {
    refuse_reads(asked.front().reads, "nobody confirmed the read in time", *out_);
    asked.pop_front();
    forward_reads();
  }
  // A question or its answer may be lost. Asking twice is harmless, and the newest question asks for all.
  if (!asked.empty() && now_ - asked.back().sent >= limits_.heartbeat_interval && !leader().is_nil()) {
    asked.back().sent = now_;
    send_answer(leader(), read_index_request{forwarded_.session, asked.back().sequence});
  }
  leader_role* lead = leading();
  if (!lead)
    return;
  const auto expired = [&](const waiting_read& r) {
    if (now_ - r.asked < limits_.read_timeout)
      return false;
    if (r.remote.is_nil())
      out_->reads.push_back(refused_read(r.context, "nobody confirmed the read in time"));
    return true;
  };
  std::erase_if(lead->new_reads, expired);
  for (read_batch& batch : lead->batches)
    std::erase_if(batch.reads, expired);
}

} // namespace holdfast::raft
