#include "actors/serving/change_hub.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {

namespace {

std::string subscription_key(std::string_view prefix, std::string_view key) {
  return std::string(prefix).append(1, '\0').append(key);
}

} // namespace

void change_hub::clear_ended() {
  constexpr std::size_t few = 64;
  std::erase_if(entries_, [](const std::weak_ptr<entry>& weak) { return weak.expired(); });
  clear_at_ = std::max(few, 2 * entries_.size());
}

change_hub::subscription change_hub::subscribe(listener callback, std::function<void()> ended) {
  if (entries_.size() >= clear_at_ && !publishing_)
    clear_ended();
  auto made = std::make_shared<entry>(entry{std::move(callback), std::move(ended)});
  if (!ended_)
    entries_.push_back(made);
  else if (made->ended)
    made->ended();
  return made;
}

change_hub::subscription change_hub::subscribe_to(std::string_view prefix, std::string_view key,
                                                  std::function<void()> wake) {
  if (ended_)
    wake();
  const auto at = by_key_->emplace(subscription_key(prefix, key), std::move(wake));
  return {by_key_.get(), [table = by_key_, at](void*) { table->erase(at); }};
}

change_hub::subscription change_hub::subscribe_below(std::string_view prefix, std::string_view start,
                                                     std::function<void()> wake) {
  if (ended_)
    wake();
  auto key = subscription_key(prefix, start);
  const auto table = by_start_->try_emplace(key.size()).first;
  const auto at = table->second.emplace(std::move(key), std::move(wake));
  return {by_start_.get(), [tables = by_start_, table, at](void*) {
            table->second.erase(at);
            if (table->second.empty())
              tables->erase(table);
          }};
}

void change_hub::wake_for(const std::vector<msg::change>& batch) const {
  if (by_key_->empty() && by_start_->empty())
    return;
  std::set<const void*> woken; // the first subscription of each start
  for (const auto& change : batch) {
    const auto key = subscription_key(change.prefix, change.key);
    for (auto [at, last] = by_key_->equal_range(key); at != last; ++at)
      at->second();
    for (const auto& [length, table] : *by_start_) {
      if (length > key.size())
        break;
      const auto start = std::string_view(key).substr(0, length);
      auto at = table.lower_bound(start);
      if (at == table.end() || at->first != start || !woken.insert(&*at).second)
        continue;
      for (; at != table.end() && at->first == start; ++at)
        at->second();
    }
  }
}

void change_hub::wake_all() const {
  for (const auto& [key, wake] : *by_key_)
    wake();
  for (const auto& [length, table] : *by_start_)
    for (const auto& [start, wake] : table)
      wake();
}

void change_hub::publish(const msg::changes_ptr& batch) {
  wake_for(*batch);
  clear_ended();
  // A callback may subscribe, which moves the vector; those added now wait for the next batch.
  const auto count = entries_.size();
  publishing_ = true;
  for (std::size_t i = 0; i < count; ++i) {
    const auto held = entries_[i].lock();
    if (!held)
      continue;
    try {
      held->callback(batch);
    } catch (const std::exception&) {
      entries_[i].reset();
    }
  }
  publishing_ = false;
}

void change_hub::end() {
  ended_ = true;
  wake_all();
  const auto all = std::move(entries_);
  entries_.clear();
  for (const auto& weak : all) {
    if (const auto held = weak.lock(); held && held->ended)
      held->ended();
  }
}

void change_hub::missed() {
  wake_all();
  const auto all = entries_; // a callback may subscribe
  for (const auto& weak : all) {
    if (const auto held = weak.lock(); held && held->ended)
      held->ended();
  }
}

std::size_t change_hub::size() const {
  const auto alive = std::ranges::count_if(entries_, [](const auto& weak) { return !weak.expired(); });
  auto size = by_key_->size() + static_cast<std::size_t>(alive);
  for (const auto& [length, table] : *by_start_)
    size += table.size();
  return size;
}

} // namespace holdfast::api
