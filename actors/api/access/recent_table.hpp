// A table of bounded size that forgets the entry which was least recently used. Pure; one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <unordered_map>
#include <utility>

namespace holdfast::api {

template <class Key, class Value, class Hash = std::hash<Key>>
class recent_table {
public:
  /// `most` entries, at least one.
  explicit recent_table(std::size_t most) : most_(most) {}
  recent_table(const recent_table&) = delete;
  recent_table& operator=(const recent_table&) = delete;

  /// The value, which counts as used now, or null. Valid until the next put() or clear().
  [[nodiscard]] Value* use(const Key& key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end())
      return nullptr;
    order_.splice(order_.end(), order_, found->second);
    return &found->second->second;
  }

  void put(const Key& key, Value value) {
    if (auto* known = use(key)) {
      *known = std::move(value);
      return;
    }
    if (order_.size() >= most_) {
      by_key_.erase(order_.front().first);
      order_.pop_front();
    }
    by_key_.emplace(key, order_.emplace(order_.end(), key, std::move(value)));
  }

  void clear() {
    by_key_.clear();
    order_.clear();
  }

private:
  using entries = std::list<std::pair<Key, Value>>;

  std::size_t most_;
  entries order_; ///< least recently used first
  std::unordered_map<Key, typename entries::iterator, Hash> by_key_;
};

} // namespace holdfast::api
