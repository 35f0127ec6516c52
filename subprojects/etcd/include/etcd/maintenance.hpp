// What the active member does to the keyspace without a request: it expires leases, compacts, removes superseded
// versions and discards abandoned imports. One object serves one term.
#pragma once

#include "etcd/leases.hpp"

#include <deque>

namespace holdfast::etcd {

struct keyspace_options {
  std::uint64_t quota = 0;         ///< bytes
  std::chrono::seconds history{0}; ///< older revisions are compacted
};

class maintenance {
public:
  explicit maintenance(keyspace_options options) : options_(options) {}

  /// Adds a bounded amount of what is due. It may be called again if the changes are not committed.
  void run(keyspace& keys, time_point now);

  lease_timers timers;

private:
  struct sample {
    time_point at;
    std::int64_t revision = 0;
  };

  void watch_import(keyspace& keys, time_point now);
  void expire_leases(keyspace& keys, time_point now);
  void compact(keyspace& keys, time_point now);
  void release_history(head_record& head, time_point now);

  keyspace_options options_;
  std::deque<sample> samples_;            ///< the revision at intervals, oldest first
  std::optional<sample> next_release_;    ///< when head.retained moves, and to where
  std::optional<sample> import_progress_; ///< when the import last grew; `revision` is its size
};

/// Removes up to about `most` records that no read at head.retained or later needs.
void sweep(keyspace& keys, std::size_t most);

/// True while run() must shorten the history before it grows much further. Open watches keep their time to read it.
[[nodiscard]] bool awaits_compaction(const keyspace& keys);

/// Chooses the writes that go on while awaits_compaction() holds. One object serves one such period.
class history_throttle {
public:
  /// `keys` has the changes of a call of that user, and `before` is its head without them. False: the call must wait.
  [[nodiscard]] bool admits(const std::string& user, const head_record& before, const keyspace& keys);

private:
  std::map<std::string, std::uint64_t> added_; ///< bytes, by user
  std::uint64_t total_ = 0;
};

enum class quota_level : std::uint8_t { fine, low, full };
[[nodiscard]] quota_level quota_level_of(const head_record& head);

} // namespace holdfast::etcd
