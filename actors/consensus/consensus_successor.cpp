// The part of the consensus actor that chooses a successor when neither a person nor a rule has named one.
#include "actors/consensus/consensus_actor.hpp"

#include <algorithm>
#include <vector>

namespace holdfast::consensus {

/// The best of the members that say they can carry the address: one that can take over at once (a member that
/// was just started may not campaign yet), otherwise the one with most of the log. Nil: there is none.
raft::node_id consensus_impl::vip_successor() const {
  raft::node_id best;
  if (!vip_.managed || !core_)
    return best;
  if (const auto at_once = successor(&vip_.fit);
      !at_once.is_nil() && !core_->members().find(at_once)->observer)
    return at_once;
  raft::index_t most;
  for (const auto& peer : core_->peers()) {
    const auto* member = core_->members().find(peer.id);
    const bool able = member != nullptr && member->voter && !member->observer && !peer.recovering &&
                      now() - peer.last_heard < config_.limits.election_timeout_min &&
                      std::find(vip_.fit.begin(), vip_.fit.end(), peer.id) != vip_.fit.end();
    if (able && (best.is_nil() || peer.match > most)) {
      best = peer.id;
      most = peer.match;
    }
  }
  return best;
}

/// One of these that can take over at once, and would not hand over itself for the virtual address or by a rule. Nil: there is none.
raft::node_id consensus_impl::files_successor(std::vector<raft::node_id> able) const {
  std::erase_if(able, [this](raft::node_id id) {
    return vip_.managed && std::find(vip_.fit.begin(), vip_.fit.end(), id) == vip_.fit.end();
  });
  std::erase_if(able,
                [this](raft::node_id id) { return standing_of(digest_of(id), false) != standing::well; });
  const auto best = successor(&able);
  const auto* member = best.is_nil() ? nullptr : core_->members().find(best);
  return member != nullptr && !member->observer ? best : raft::node_id{};
}

std::vector<successor_candidate> consensus_impl::candidates() const {
  std::vector<successor_candidate> all;
  for (const auto& peer : core_->peers()) {
    const auto* member = core_->members().find(peer.id);
    const auto linked = linked_at_.find(peer.id);
    if (member == nullptr || linked == linked_at_.end())
      continue;
    all.push_back({.peer = peer,
                   .voter = member->voter,
                   .observer = member->observer,
                   .silent = now() - peer.last_heard,
                   .linked = now() - linked->second,
                   .health = standing_of(digest_of(peer.id), vip_.managed),
                   .stalled = is_stalled(peer.id)});
  }
  return all;
}

/// The best successor of the members in `among`, or of all members when it is null.
raft::node_id consensus_impl::successor(const std::vector<raft::node_id>* among) const {
  if (!core_)
    return {};
  auto all = candidates();
  if (among != nullptr)
    std::erase_if(all, [among](const successor_candidate& one) {
      return std::find(among->begin(), among->end(), one.peer.id) == among->end();
    });
  return settled_successor(all, config_.limits);
}

} // namespace holdfast::consensus
