// The leader's side of replication (thesis §3.5, §10.2): pipelined appends within limits, and the commit
// rule.
// Requirements: CON-04, PRE-04.
#include <raft/core.hpp>
#include <raft/quorum.hpp>

#include <algorithm>
#include <cassert>

namespace holdfast::raft {
namespace {
constexpr byte_count most_probe_bytes{4U << 10U};
}

void core::handle(const ev::propose& e) {
  proposal_outcome refused;
  refused.context = e.context;
  refused.status = outcome_status::surely_not;
  leader_role* lead = leading();
  const std::size_t size = e.payload ? e.payload->size() : 0;
  if (!lead)
    refused.reason = "not the leader";
  else if (lead->transfer)
    refused.reason = "leadership is being handed over";
  else if (e.kind < first_application_kind)
    refused.reason = "this kind of entry is the core's";
  else if (size > limits_.max_entry_bytes.value)
    refused.reason = "the entry is too large";
  else if (log_.last_index().value - commit_.value >= limits_.max_uncommitted_entries ||
           lead->uncommitted_bytes + size > limits_.max_uncommitted_bytes.value) {
    refused.status = outcome_status::overloaded;
    refused.reason = "too much waits to be committed";
  } else {
    static const payload_ptr empty = std::make_shared<const std::string>();
    const index_t index = append_local(e.kind, e.payload ? e.payload : empty);
    proposals_.push_back({e.context, index, state_.term});
    replicate_all();
    return;
  }
  out_->outcomes.push_back(refused);
}

index_t core::append_local(entry_kind kind, payload_ptr payload) {
  const entry e{state_.term, log_.last_index().next(), kind, std::move(payload)};
  leading()->uncommitted_bytes += payload_size(e);
  log_.append(e);
  persist_entry(e);
  return e.index;
}

void core::replicate_all() {
  for (progress& p : leading()->peers)
    replicate_to(p);
}

/// Committed entries are bulk, because no write waits for them. The uncommitted bytes are added so that a peer also catches
/// up under a load that delays every heartbeat.
byte_count core::inflight_limit(const progress& p) const {
  if (limits_.max_window_bytes.value == 0)
    return limits_.max_inflight_bytes;
  const std::uint64_t most = std::max(limits_.max_inflight_bytes.value, p.window.bytes());
  return {p.next > commit_ ? most : std::min(most, p.window.bytes() + 2 * leading()->uncommitted_bytes)};
}

/// A window holds several messages, so that the link stays busy while one is acknowledged.
byte_count core::piece_limit(const progress& p, byte_count most) const {
  if (limits_.max_window_bytes.value == 0)
    return most;
  return {std::min(most.value, (p.snapshot ? p.window.bytes() : inflight_limit(p).value) / 4)};
}

void core::replicate_to(progress& p) {
  while (p.state != progress_state::snapshot) {
    const index_t previous = p.next.previous();
    if (!log_.term_at(previous)) {
      begin_snapshot(p);
      return;
    }
    const bool nothing_new = p.next > log_.last_index();
    if (p.state == progress_state::probe ? p.probe_pending : nothing_new || p.disk_read_pending)
      return;
    if (p.state == progress_state::replicate && extend_last_append(p))
      continue;
    if (p.state == progress_state::replicate && p.inflight.full(inflight_limit(p)))
      return;
    std::vector<entry> entries;
    // A probe is repeated until it is answered, so it must be small.
    const bool probes = p.state == progress_state::probe;
    const bool small = probes && limits_.max_window_bytes.value > 0;
    if (!nothing_new && log_.resident(p.next) && (!probes || recently_heard(p)) &&
        (!small || payload_size(log_.at(p.next)) <= most_probe_bytes.value)) {
      const byte_count piece = piece_limit(p, limits_.max_append_bytes);
      const std::uint64_t count = log_.last_index().value - previous.value;
      entries.reserve(std::min<std::size_t>(count, limits_.max_append_entries));
      log_.copy(p.next, log_.last_index(), limits_.max_append_entries,
                small ? std::min(piece, most_probe_bytes) : piece, entries);
    } else if (p.state == progress_state::replicate) {
      p.disk_read_pending = true;
      p.last_sent = now_;
      out_->read_log.push_back(
          {p.id, p.next, log_.first_resident().previous(), piece_limit(p, limits_.max_disk_read_bytes)});
      return;
    }
    send_append(p, std::move(entries));
  }
}

void core::send_append(progress& p, std::vector<entry> entries) {
  append_request request;
  request.prev_index = p.next.previous();
  const auto prev_term = log_.term_at(request.prev_index);
  assert(prev_term);
  request.prev_term = *prev_term;
  request.commit = commit_;
  request.leader_last = log_.last_index();
  request.handover_epoch = leading()->handover_epoch;
  p.last_sent = now_;
  byte_count bytes;
  for (const entry& e : entries)
    bytes.value += payload_size(e);
  if (p.state == progress_state::probe) {
    p.probe_pending = true;
    p.probe_bytes = bytes;
  } else if (!entries.empty()) {
    if (p.inflight.empty())
      p.last_ack = now_; // the retry clock starts with the first unanswered message
    p.inflight.add(entries.back().index, bytes, now_);
    p.next = entries.back().index.next();
  }
  p.told_commit =
      std::max(p.told_commit, std::min(commit_, index_t{request.prev_index.value + entries.size()}));
  request.entries = std::move(entries);
  send(p.id, std::move(request));
}

/// The newest message to a peer that has not left yet: several events may fill one output.
message* core::last_to(node_id peer) {
  const std::size_t look_back = 2 * leading()->peers.size();
  auto& queue = out_->send_now;
  for (std::size_t i = 0; i < look_back && i < queue.size(); ++i)
    if (message& m = queue[queue.size() - 1 - i]; m.to == peer)
      return &m;
  return nullptr;
}

/// Proposals stepped into one output travel as one message.
bool core::extend_last_append(progress& p) {
  if (p.inflight.empty() || !log_.resident(p.next))
    return false;
  message* m = last_to(p.id);
  auto* request = m ? std::get_if<append_request>(&m->body) : nullptr;
  if (!request || request->entries.empty() || request->entries.back().index.next() != p.next ||
      m->term != state_.term)
    return false;
  const entry& e = log_.at(p.next);
  const byte_count more{payload_size(e)};
  if (request->entries.size() >= limits_.max_append_entries ||
      p.inflight.newest_bytes().value + more.value > piece_limit(p, limits_.max_append_bytes).value)
    return false;
  request->entries.push_back(e);
  request->leader_last = log_.last_index();
  p.inflight.extend_newest(e.index, more);
  p.next = e.index.next();
  return true;
}

void core::on(const message& m, const append_response& b) {
  leader_role* lead = leading();
  progress* p = lead ? lead->find(m.from) : nullptr;
  if (!p)
    return;
  p->last_heard = now_;
  p->recovering = b.recovering;
  if (b.needs_snapshot && b.recovering) {
    p->match = {}; // the peer lost its whole log
    begin_catch_up(*p);
  }
  if (b.needs_snapshot && p->match > index_t{})
    return; // a late answer: the peer has taken entries since
  if (b.needs_snapshot && snapshot_.index == index_t{} && snapshot_.members.members.empty()) {
    // A blank node needs no snapshot when this log is whole: its first entry is the first configuration.
    p->become_probe();
    p->next = index_t{1};
    replicate_to(*p);
    return;
  }
  if (b.needs_snapshot) {
    if (p->state != progress_state::snapshot)
      begin_snapshot(*p);
    return;
  }
  if (b.rejected) {
    append_rejected(*p, b);
    return;
  }
  if (b.match > log_.last_index()) {
    ++dropped_.malformed;
    return;
  }
  if (b.match > p->match || !p->inflight.empty())
    p->last_ack = now_;
  p->match = std::max(p->match, b.match);
  p->next = std::max(p->next, p->match.next());
  note_catch_up(*p);
  if (p->state == progress_state::probe)
    p->become_replicate();
  else if (p->state == progress_state::replicate)
    appends_answered(*p);
  else if (p->snapshot && p->match >= p->snapshot->meta.index)
    p->become_replicate();
  advance_commit();
  if (!leading())
    return;
  if (progress* still = leading()->find(m.from)) {
    replicate_to(*still);
    if (leading()->transfer && leading()->transfer->target == m.from)
      push_transfer();
  }
}

void core::appends_answered(progress& p) {
  const byte_count before = p.inflight.bytes();
  const instant sent = p.inflight.oldest_sent();
  p.inflight.answered(p.match);
  // Without a backlog the clients set the rate, which says nothing about the link.
  if (p.inflight.bytes() < before && p.next <= log_.last_index())
    p.window.delivered(before.value - p.inflight.bytes().value, now_ - sent, now_);
}

void core::append_rejected(progress& p, const append_response& b) {
  if (p.state == progress_state::snapshot)
    return;
  // Only a recovering node may have lost entries that it had acknowledged.
  if (b.recovering)
    p.match = std::min(p.match, b.hint_index);
  const bool stale = b.match <= p.match || (p.state == progress_state::probe && b.match != p.next.previous());
  if (stale && !b.recovering)
    return;
  p.become_probe();
  const index_t agree = log_.last_index_with_term_at_most(b.hint_index, b.hint_term);
  if (b.hint_index < log_.base_index()) // the entries are gone here: replicate_to turns to the snapshot
    p.next = std::max(p.match.next(), b.hint_index.next());
  else
    p.next = std::max(p.match.next(), agree.next());
  replicate_to(p);
}

/// No answer for long. On a slow link the entries are still under way, and a second copy would only queue behind them. So an
/// empty append follows them, which the peer rejects if any were lost. A silent peer, or one without a window, is probed.
void core::retry_appends(progress& p) {
  const auto patience = [this](byte_count size) {
    constexpr std::uint64_t bytes_an_interval = 256U << 10; // 1 MiB/s with the default interval
    return limits_.append_retry_interval * static_cast<std::int64_t>(1 + size.value / bytes_an_interval);
  };
  const bool waits_for_probe = p.state == progress_state::probe && p.probe_pending;
  const bool waits_for_acks = p.state == progress_state::replicate && !p.inflight.empty();
  if (waits_for_probe && now_ - p.last_sent >= patience(p.probe_bytes)) {
    p.probe_pending = false;
    replicate_to(p);
  } else if (waits_for_acks && now_ - p.last_ack >= patience(p.inflight.oldest_bytes())) {
    if (limits_.max_window_bytes.value > 0 && recently_heard(p) && log_.term_at(p.next.previous())) {
      p.last_ack = now_;
      send_append(p, {});
      return;
    }
    p.become_probe();
    replicate_to(p);
  } else if (p.disk_read_pending && now_ - p.last_sent >= limits_.append_retry_interval) {
    p.disk_read_pending = false;
    replicate_to(p);
  }
}

/// Commits what a quorum holds durably. Only entries of the own term are committed by counting (thesis
/// §3.6.2). The leader counts itself from its durable index, and a recovering peer not at all.
void core::advance_commit() {
  const leader_role& lead = *leading();
  const auto reached = quorum_value<index_t>(members(), [&](node_id id) {
    if (id == self_)
      return durable_;
    const progress* p = lead.find(id);
    return p && !p->recovering ? p->match : index_t{};
  });
  if (reached > commit_ && log_.term_at(reached) == state_.term)
    commit_to(reached);
}

/// Tells followers of a commit at once, because a read on a follower waits until the follower has applied it.
/// A peer never hears of more than it is known to hold: entries beyond that may be another leader's.
void core::spread_commit() {
  for (progress& p : leading()->peers) {
    const index_t news = std::min(commit_, p.match);
    if (p.state != progress_state::replicate || news <= p.told_commit)
      continue;
    p.told_commit = news;
    message* m = last_to(p.id);
    if (auto* request = m ? std::get_if<append_request>(&m->body) : nullptr;
        request && m->term == state_.term)
      request->commit = commit_;
    else
      send(p.id, heartbeat{.round = 0, // outside any round: it asks for no answer
                           .commit = news,
                           .leader_last = log_.last_index(),
                           .handover_epoch = leading()->handover_epoch,
                           .recovery_mark = p.recovery_mark,
                           .lease = {}});
  }
}

void core::handle(const ev::log_entries& e) {
  if (e.for_peer.is_nil())
    log_for_apply(e);
  else
    log_for_peer(e);
}

void core::log_for_peer(const ev::log_entries& e) {
  leader_role* lead = leading();
  progress* p = lead ? lead->find(e.for_peer) : nullptr;
  if (!p || !p->disk_read_pending)
    return;
  p->disk_read_pending = false;
  const bool cut = !log_.term_at(p->next.previous()); // meanwhile: replicate_to() turns to the snapshot
  if (p->state == progress_state::replicate && e.first == p->next && !cut &&
      !p->inflight.full(std::max(limits_.max_inflight_bytes, limits_.max_window_bytes))) {
    std::vector<entry> entries;
    for (const entry& x : e.entries) {
      if (x.index != index_t{e.first.value + entries.size()} || entries.size() >= limits_.max_append_entries)
        break;
      if (log_.term_at(x.index) != x.term)
        break; // compacted or replaced since
      entries.push_back(x);
    }
    if (entries.empty()) {
      // Nothing usable: ask again after the retry interval, or find that a snapshot is needed.
      p->disk_read_pending = log_.term_at(p->next.previous()).has_value();
      p->last_sent = now_;
    } else {
      send_append(*p, std::move(entries));
    }
  }
  replicate_to(*p);
}

} // namespace holdfast::raft
