#include "actors/transfer/links/pull_plan.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr std::uint64_t small_pull = std::uint64_t{1} << 20;
constexpr std::chrono::seconds longest_rest{60};

struct pull_state {
  pull_wish wish;
  std::set<std::string> holders;
  std::set<std::string> stuck; ///< holders that failed in this round
  std::set<std::string> wrong; ///< that had other bytes
  std::string from;            ///< under way, if any
  bool arrived = false;        ///< under way, and waits for the disk alone
  unsigned rounds = 0;         ///< in which all holders failed
  pull_plan::instant rest_until;
};

/// What goes first is the smallest.
auto rank(const pull_wish& wish) {
  return std::tuple(!wish.awaited, wish.what.size > small_pull, wish.first, wish.what.id);
}

} // namespace

struct pull_plan::state {
  std::unordered_map<msg::blob_id, pull_state> all;
  std::map<decltype(rank(pull_wish{})), pull_state*> order;
  std::set<const pull_state*> begun; ///< those of `all` that are under way

  /// By holder, the copies that still take bytes from it.
  [[nodiscard]] std::map<std::string, std::size_t> running(bool large_alone) const {
    std::map<std::string, std::size_t> out;
    for (const auto* one : begun) {
      if (!one->arrived && (!large_alone || one->wish.what.size > small_pull))
        ++out[one->from];
    }
    return out;
  }
};

pull_plan::pull_plan() : state_(std::make_unique<state>()) {}
pull_plan::~pull_plan() = default;

void pull_plan::want(const std::vector<pull_wish>& all) {
  std::unordered_map<msg::blob_id, pull_state> next;
  state_->order.clear();
  state_->begun.clear();
  for (const auto& wish : all) {
    auto known = state_->all.extract(wish.what.id);
    auto& one = next[wish.what.id];
    if (known)
      one = std::move(known.mapped());
    one.wish = wish;
  }
  state_->all = std::move(next);
  for (auto& [id, one] : state_->all) {
    state_->order.emplace(rank(one.wish), &one);
    if (!one.from.empty())
      state_->begun.insert(&one);
  }
}

void pull_plan::note_holder(const msg::blob_id& id, const std::string& member) {
  const auto at = state_->all.find(id);
  if (at == state_->all.end())
    return;
  auto& one = at->second;
  // Whoever had it wrong looked at it since, or fetched it anew.
  if (one.wrong.erase(member) > 0 || one.holders.insert(member).second)
    one.rest_until = {};
  one.holders.insert(member);
}

void pull_plan::forget_member(const std::string& member) {
  for (auto& [id, one] : state_->all) {
    one.holders.erase(member);
    one.stuck.erase(member);
  }
}

void pull_plan::arrived(const msg::blob_id& id) {
  if (const auto at = state_->all.find(id); at != state_->all.end())
    at->second.arrived = !at->second.from.empty();
}

void pull_plan::ended(const msg::blob_id& id, pull_end how, instant now) {
  const auto at = state_->all.find(id);
  if (at == state_->all.end())
    return;
  auto& one = at->second;
  const auto from = std::exchange(one.from, {});
  one.arrived = false;
  state_->begun.erase(&one);
  if (how == pull_end::whole) {
    state_->order.erase(rank(one.wish));
    state_->all.erase(at);
    return;
  }
  if (how == pull_end::wrong) {
    one.wrong.insert(from);
    one.holders.erase(from);
  } else {
    one.stuck.insert(from);
  }
  if (!std::ranges::includes(one.stuck, one.holders))
    return;
  one.stuck.clear();
  one.rest_until = now + std::min(longest_rest, std::chrono::seconds(1) * (1U << std::min(one.rounds, 6U)));
  ++one.rounds;
}

std::vector<pull_order> pull_plan::next(const std::string& active, instant now, std::size_t most) {
  auto running = state_->running(false);
  auto large = state_->running(true);
  std::size_t under_way = 0;
  for (const auto& [member, count] : running)
    under_way += count;
  const auto syncing = state_->begun.size() - under_way;
  under_way += syncing - std::min(syncing, more_for_syncs);
  std::vector<pull_order> out;
  for (auto& [key, one] : state_->order) {
    if (under_way >= most + (one->wish.awaited ? more_for_readers : 0))
      break;
    if (!one->from.empty() || now < one->rest_until)
      continue;
    const bool is_large = one->wish.what.size > small_pull;
    const std::string* best = nullptr;
    const auto cost = [&](const std::string& member) { return std::pair(member == active, running[member]); };
    for (const auto& member : one->holders) {
      if (one->stuck.contains(member) || (is_large && large[member] > 0 && !one->wish.awaited))
        continue;
      if (best == nullptr || cost(member) < cost(*best))
        best = &member;
    }
    if (best == nullptr)
      continue;
    one->from = *best;
    state_->begun.insert(one);
    ++running[*best];
    large[*best] += is_large ? 1 : 0;
    ++under_way;
    out.push_back({one->wish.what, *best});
  }
  return out;
}

std::vector<msg::blob_id> pull_plan::without_holder(std::size_t most) const {
  std::vector<msg::blob_id> out;
  for (const auto& [key, one] : state_->order) {
    if (out.size() == most)
      break;
    if (one->holders.empty())
      out.push_back(one->wish.what.id);
  }
  return out;
}

bool pull_plan::is_lost(const msg::blob_id& id) const {
  const auto at = state_->all.find(id);
  return at != state_->all.end() && at->second.holders.empty() && at->second.from.empty() &&
         !at->second.wrong.empty();
}

} // namespace holdfast::transfer
