// Nodes that a map of waiting requests gave up, for the next requests: such a map then allocates nothing while its size stays the
// same. Pure; belongs to the owner of the map.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace holdfast::runtime {

template <class Map>
class spare_nodes {
public:
  /// As `into.emplace(key, value)`.
  void put(Map& into, typename Map::key_type key, typename Map::mapped_type value) {
    if (spare_.empty()) {
      into.emplace(key, std::move(value));
      return;
    }
    auto node = std::move(spare_.back());
    spare_.pop_back();
    node.key() = key;
    node.mapped() = std::move(value);
    into.insert(std::move(node));
  }

  /// Takes that entry out of the map. What is left of a value that was moved from must hold nothing.
  typename Map::mapped_type take(Map& from, typename Map::iterator at) {
    constexpr std::size_t most_spare = 256;
    auto node = from.extract(at);
    auto value = std::move(node.mapped());
    if (spare_.size() < most_spare)
      spare_.push_back(std::move(node));
    return value;
  }

private:
  std::vector<typename Map::node_type> spare_;
};

} // namespace holdfast::runtime
