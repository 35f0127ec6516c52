// Finds the watches that a new revision concerns. A watch is only a cursor into the history: it holds no events.
//
// A watch is either in the index, and has had all its events up to revision(), or it is behind, and its owner reads the
// history for it. Owners read no further than revision(), so that no progress notice precedes an event.
#pragma once

#include "etcd/key_range.hpp"
#include "etcd/keyspace.hpp"

#include <list>
#include <unordered_map>

namespace holdfast::etcd {

struct watch_cursor {
  std::string key;
  std::string range_end;
  std::int64_t next = 0; ///< the first revision that may have an event for it
  /// Called when it has left the index. It must not use the index.
  std::function<void()> fell_behind;
  std::optional<std::list<watch_cursor*>::iterator> place; ///< set while it is in the index

  [[nodiscard]] key_range range() const { return {key, range_end}; }
};

class watch_index {
public:
  [[nodiscard]] std::int64_t revision() const { return revision_; }
  [[nodiscard]] std::uint64_t cluster_id() const { return cluster_id_; }

  /// `watch` has had its events up to revision(), and stays at its address until it is removed.
  void add(watch_cursor& watch);
  /// Does nothing if it is not in the index.
  void remove(watch_cursor& watch);

  /// Moves revision() towards the keyspace's, by whole revisions and about `most` events. True if it has arrived.
  bool advance(const keyspace& keys, std::size_t most);

private:
  struct text_hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };
  void release(watch_cursor& watch, std::int64_t from);
  void release_matching(std::string_view name, std::int64_t revision);
  void release_all();

  std::int64_t revision_ = 0;
  std::uint64_t cluster_id_ = 0;
  /// By key_range::common_prefix(), so an event costs one lookup for each distinct length of these.
  std::unordered_map<std::string, std::list<watch_cursor*>, text_hash, std::equal_to<>> by_prefix_;
  std::map<std::size_t, std::size_t> prefix_lengths_; ///< how many prefixes have each
};

} // namespace holdfast::etcd
