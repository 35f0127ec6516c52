// What `holdfast actors inspect` shows of this folder's actors.
#include "actors/consensus/consensus_actor.hpp"
#include "actors/runtime/inspection/actor_state.hpp"

namespace holdfast::consensus {

void consensus_impl::describe_state(runtime::actor_state& out) const {
  if (!core_) {
    out.add("role", "starting");
    return out.waits_for({"the log to be opened", "log_writer"});
  }
  const auto state = core_->status();
  out.add("role", "{} in term {}", to_string(state.what), state.term.value);
  out.add("leader", "{}", state.leader.is_nil() ? "none" : to_string(state.leader));
  out.add("log", "last {}, synced {}, committed {}, applied {}", state.last.value, state.durable.value,
          state.commit.value, state.applied.value);
  if (core_->is_leader())
    out.add("lease", "{}", holds_lease() ? "held" : "expired");
  out.add("health", "{}", own_figures_);
  if (letting_go_ > 0)
    out.waits_for({"the release of the virtual IP", "vip"});
  if (vacating_ > 0)
    out.waits_for({"clients to leave the virtual IP"});
  if (state.leader.is_nil() && issued_ > durable_)
    out.waits_for({"an election, which needs a sync", "log_writer"});
  else if (state.leader.is_nil())
    out.waits_for({"an election, which needs a majority", "links"});
  else if (follows_silence())
    out.waits_for({"a heartbeat", "consensus", to_string(state.leader)});
  if (!held_entries_.empty())
    out.waits_for({"the standby's copy", "standby"}, runtime::actor_state::routine);
  // Of this disk and the followers, the one that has stored less delays the writes.
  const auto is_ahead = [&state](const auto& peer) { return peer.match > state.durable; };
  const bool followers_first = state.durable > state.commit && !std::ranges::any_of(core_->peers(), is_ahead);
  if (followers_first)
    describe_followers(out);
  if (issued_ > durable_)
    out.waits_for({"a sync of the log", "log_writer"}, runtime::actor_state::routine);
  if (!followers_first)
    describe_followers(out);
  if (!admin_.empty())
    out.waits_for({"the other members to accept a new leader or membership"}, runtime::actor_state::routine);
}

void consensus_impl::describe_followers(runtime::actor_state& out) const {
  auto followers = core_->peers();
  // The voter that is closest to the end of the log completes the next majority.
  std::ranges::sort(followers, {}, [this](const auto& peer) {
    return std::pair(!core_->members().is_voter(peer.id), peer.behind);
  });
  for (const auto& peer : followers) {
    const auto id = to_string(peer.id);
    const auto stalled = progress_.stalled_for(peer.id, now());
    if (peer.match.value == 0 &&
        peer.state != raft::progress_state::snapshot) { // a new leader knows nothing of its log
      out.add("follower " + id, "has acknowledged nothing in this term");
      out.waits_for({"the first acknowledgement of this term", "consensus", id}, stalled);
      continue;
    }
    out.add("follower " + id, "synced {}, {} behind, latency {} ms, heard {} ms ago{}", peer.match.value,
            peer.behind, runtime::in_ms(peer.latency), runtime::in_ms(now() - peer.last_heard),
            peer.state == raft::progress_state::snapshot ? ", receives a snapshot" : "");
    if (peer.behind > 0)
      out.waits_for(
          {"the acknowledgement", "consensus", id, fmt::format("of entry {}", peer.match.value + 1)},
          stalled);
  }
}

} // namespace holdfast::consensus
