#include "store/deferred_free.hpp"

#include <utility>

namespace holdfast::replay {
namespace {

template <class Grave>
std::size_t dig(Grave& leftover, std::size_t nodes) {
  return std::visit([nodes](auto& remains) { return remains.step(nodes); }, leftover);
}

template <class Grave>
bool empty(const Grave& leftover) {
  return std::visit([](const auto& remains) { return remains.done(); }, leftover);
}

} // namespace

void deferred_free::free_later(store_state&& state) {
  std::vector<leftover> found;
  if (!state.prefixes.shared()) {
    // A second handle on each table keeps the tables alive while the map of prefixes goes.
    state.prefixes.visit_all([&found](const pmap::shared_string&, const prefix_table& table) {
      if (!table.objects.empty() && !table.objects.shared())
        found.emplace_back(pmap::remains{object_map{table.objects}});
      return true;
    });
  }
  if (!state.terms.objects.empty() && !state.terms.objects.shared())
    found.emplace_back(pmap::remains{std::move(state.terms.objects)});
  if (!state.answers.by_key.shared())
    found.emplace_back(pmap::remains{std::move(state.answers.by_key)});
  if (!state.answers.by_index.shared())
    found.emplace_back(pmap::remains{std::move(state.answers.by_index)});
  state.prefixes = {};
  std::size_t budget = direct_nodes;
  for (auto& one : found) {
    budget -= dig(one, budget);
    if (empty(one))
      continue;
    {
      const std::lock_guard lock{mutex_};
      waiting_.push_back(std::move(one));
    }
    if (waiting_count_.fetch_add(1, std::memory_order_acq_rel) == 0 && began_to_wait_)
      began_to_wait_();
  }
}

bool deferred_free::step(std::size_t nodes) {
  while (nodes > 0 && waiting() > 0) {
    std::vector<leftover> taken;
    {
      const std::lock_guard lock{mutex_};
      if (waiting_.empty())
        break; // another thread has the rest in hand
      taken.push_back(std::move(waiting_.back()));
      waiting_.pop_back();
    }
    nodes -= dig(taken.back(), nodes);
    if (empty(taken.back())) {
      waiting_count_.fetch_sub(1, std::memory_order_acq_rel);
      continue;
    }
    const std::lock_guard lock{mutex_};
    waiting_.push_back(std::move(taken.back()));
  }
  return waiting() > 0;
}

} // namespace holdfast::replay
