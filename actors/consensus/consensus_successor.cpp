// The part of the consensus actor that chooses a successor when neither a person nor a rule has named one.
#include "actors/consensus/consensus_actor.hpp"

#include "util/log_line.hpp"

#include <algorithm>
#include <vector>

namespace holdfast::consensus {

/// The best of the members that say they can carry the address: one that can take over at once (a member that
/// was just started may not campaign yet), otherwise the one with most of the log. Nil: there is none.
raft::node_id consensus_impl::vip_successor() const {
  raft::node_id best;
  if (!vip_.managed || !core_)
    return best;
  auto fit = vip_.fit;
  if (own_.faults.has(msg::part::vip)) { // its last report is outdated
    fit.clear();
    for (const auto& peer : core_->peers()) {
      if (const auto* digest = digests_.of(peer.id, now()); digest != nullptr && digest->fit)
        fit.push_back(peer.id);
    }
  }
  if (const auto at_once = successor(&fit); !at_once.is_nil() && !core_->members().find(at_once)->observer)
    return at_once;
  raft::index_t most;
  for (const auto& peer : core_->peers()) {
    const auto* member = core_->members().find(peer.id);
    const bool able = member != nullptr && member->voter && !member->observer && !peer.recovering &&
                      now() - peer.last_heard < config_.limits.election_timeout_min &&
                      std::ranges::count(fit, peer.id) > 0;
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

/// A member of an earlier release does not report its number, and is assumed to have the same.
std::uint32_t consensus_impl::own_services() const {
  return own_.services.value_or(msg::service_counts{}).defined;
}

std::vector<successor_candidate> consensus_impl::candidates() const {
  std::vector<successor_candidate> all;
  for (const auto& peer : core_->peers()) {
    const auto* member = core_->members().find(peer.id);
    const auto linked = linked_at_.find(peer.id);
    if (member == nullptr || linked == linked_at_.end())
      continue;
    const auto digest = digest_of(peer.id);
    all.push_back({.peer = peer,
                   .voter = member->voter,
                   .observer = member->observer,
                   .silent = now() - peer.last_heard,
                   .linked = now() - linked->second,
                   .health = standing_of(digest, vip_.managed),
                   .stalled = is_stalled(peer.id),
                   .priority = config_.memory->preferences.priority_of(peer.id),
                   .duties = digest ? digest->duties() : msg::all_duties,
                   .services = digest && digest->services ? digest->services->defined : own_services()});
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

/// True if a hand-over began, or the activation must wait for the decision.
bool consensus_impl::yields_to_priority(const activation_facts& facts) {
  const auto& memory = *config_.memory;
  const auto term = core_->term();
  if (!facts.leader || !facts.own_term_applied || facts.transferring || letting_go_ > 0 ||
      (memory.preferences.priorities.empty() && facts.holds_activation) || has_slow_elections())
    return false;
  // A hand-over has chosen this member on purpose, and a re-election is no failover.
  const bool failover = !facts.holds_activation && !facts.proposed && handed_term_ != term &&
                        attempt_term_ != term && memory.active != core_->self();
  const bool failback =
      facts.holds_activation && memory.preferences.failback && !memory.moves.too_often(now());
  if (std::exchange(priority_term_, term) != term || (!failover && !failback))
    priority_ = {};
  if (!failover && !failback)
    return false;
  auto higher = candidates();
  std::erase_if(higher, [&](const successor_candidate& one) {
    // More services decide a failover, but enabling one on a passive member does not move the role.
    const bool preferred = one.services >= own_services() && one.priority > memory.preferences.priority_of(core_->self());
    return !(preferred || (failover && one.services > own_services())) ||
           std::ranges::count(files_.roomy, one.peer.id) == 0;
  });
  const auto delay = msg::rule_number(memory.last_cause) != 0 || attempt_term_ == term
                         ? failback_delay_after_fault
                         : failback_delay;
  const auto target = failover ? priority_.after_election(std::move(higher), config_.limits, now())
                               : priority_.failback(std::move(higher), config_.limits, delay, now());
  if (!target || target->is_nil())
    return !target;
  attempt_term_ = term;
  priority_ = {};
  const std::string reason = digest_of(*target).value_or(own_).services.value_or(msg::service_counts{}).defined > own_services()
                                 ? "another member has more services"
                                 : "another member has a higher priority";
  msg::log_line("hand_over").with("term", term.value).with("reason", reason).info();
  announce_leaving("priority", reason);
  begin_transfer(next_context_++, *target, config_.limits.election_timeout_min);
  return true;
}

} // namespace holdfast::consensus
