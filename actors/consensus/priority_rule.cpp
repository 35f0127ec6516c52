#include "actors/consensus/priority_rule.hpp"

#include <algorithm>

namespace holdfast::consensus {

namespace {

/// Leaves the eligible ones, the best first.
void rank_by_priority(std::vector<successor_candidate>& candidates, const raft::limits& bounds) {
  std::erase_if(candidates, [&bounds](const successor_candidate& one) {
    auto judged = one;
    if (!has_acknowledged(one)) // its position is not known yet
      judged.peer.behind = 0;
    return one.observer || one.health != standing::well || !can_take_over(judged, bounds);
  });
  std::ranges::sort(candidates, {}, preference_order);
}

} // namespace

std::optional<raft::node_id> priority_rule::after_election(std::vector<successor_candidate> candidates,
                                                           const raft::limits& bounds, raft::instant now) {
  elected_at_ = elected_at_.value_or(now);
  rank_by_priority(candidates, bounds);
  for (const auto& one : candidates) {
    if (has_acknowledged(one))
      return one.peer.id;
    if (now - *elected_at_ < bounds.heartbeat_interval)
      return std::nullopt;
  }
  return raft::node_id{};
}

raft::node_id priority_rule::failback(std::vector<successor_candidate> candidates, const raft::limits& bounds,
                                      raft::duration delay, raft::instant now) {
  rank_by_priority(candidates, bounds);
  auto before = std::exchange(eligible_since_, {});
  for (const auto& one : candidates) {
    if (has_acknowledged(one))
      eligible_since_[one.peer.id] = before.try_emplace(one.peer.id, now).first->second;
  }
  for (const auto& one : candidates) {
    if (const auto since = eligible_since_.find(one.peer.id);
        since != eligible_since_.end() && now - since->second >= delay)
      return one.peer.id;
  }
  return {};
}

} // namespace holdfast::consensus
