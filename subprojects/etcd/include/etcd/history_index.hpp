// Lets watches that catch up share one scan of the history. The first that passes a block of events sorts it by name, and
// the others look their range up in it. Thread-safe.
#pragma once

#include "etcd/key_range.hpp"
#include "etcd/keyspace.hpp"

#include <mutex>

namespace holdfast::etcd {

class history_index {
public:
  /// A null record says that all matching events before that position have been visited.
  using visitor = std::function<bool(position at, const msg::object_ref& record)>;

  /// Visits the events of `range` in order, up to head.revision or until `visit` returns false. `keys` has no changes,
  /// and retains `from`.
  void scan(const keyspace& keys, key_range range, position from, const visitor& visit);
  /// Call it every second. Drops the blocks that are compacted or no longer used, because they keep their values in memory.
  void trim(const head_record& head);

private:
  struct event {
    std::string_view name; ///< in `record`
    position at;
    msg::object_ref record;
  };
  struct block {
    position end; ///< excluded
    std::vector<event> by_name{};
  };
  struct slot {
    std::shared_ptr<const block> events;
    unsigned idle_seconds = 0;
  };
  [[nodiscard]] std::shared_ptr<const block> block_at(const keyspace& keys, position at);

  std::mutex mutex_;
  std::map<std::pair<history_id, position>, slot> blocks_; ///< by their first position
};

} // namespace holdfast::etcd
