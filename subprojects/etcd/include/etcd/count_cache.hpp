// Each page of a range reports how many keys remain, so listing would be quadratic. This remembers the counts of large
// ranges and of their next pages, and carries them to other revisions by the events in between. Thread-safe.
#pragma once

#include "etcd/versions.hpp"

#include <mutex>

namespace holdfast::etcd {

class count_cache {
public:
  /// As collect_range(). `keys` has no changes, and `out` is empty.
  std::int64_t collect(const keyspace& keys, key_range range, std::int64_t revision, std::size_t most,
                       std::vector<key_version>& out);

private:
  struct entry {
    history_id history;
    std::int64_t revision = 0;
    std::int64_t count = 0;
  };
  [[nodiscard]] std::optional<std::int64_t> find(const keyspace& keys, key_range range,
                                                 std::int64_t revision);
  void remember(key_range range, const entry& counted);

  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, entry> by_range_;
};

} // namespace holdfast::etcd
