// The watches of one client stream, and the responses that it is owed.
#pragma once

#include "etcd/access.hpp"
#include "etcd/history_index.hpp"
#include "etcd/watch_index.hpp"

#include <deque>

namespace holdfast::etcd {

struct watch : watch_cursor {
  std::int64_t id = 0;
  std::uint64_t cluster_id = 0; ///< at its creation, as the next
  std::int64_t compacted = 0;   ///< events up to here have no previous version
  std::uint32_t ordinal = 0; ///< of its first unsent event in revision `next`; not 0 only between fragments
  bool puts = true;
  bool deletions = true;
  bool prev_kv = false;
  bool fragment = false;
  bool progress_notify = false;
  bool idle = true; ///< it has had no event since the last round of progress notices
};

struct event_batch {
  std::vector<pb::WatchResponse> responses{}; ///< at most one
  std::int64_t next = 0;
  bool cancelled = false;
  std::uint32_t ordinal = 0;
};
/// The next events of a watch that is behind, up to revision `limit`: whole revisions, or a fragment if it takes those.
/// Changes nothing; any thread.
[[nodiscard]] event_batch read_events(const keyspace& keys, const watch& of, std::int64_t limit,
                                      std::uint64_t member_id, history_index* shared = nullptr);

/// Cancels a watch that cannot be sent the revision `skipped`, so that its client lists the keys again.
[[nodiscard]] event_batch skip_revision(const keyspace& keys, const watch& of, std::int64_t skipped,
                                        std::uint64_t member_id);

/// What a watch counts against limits::watches.
[[nodiscard]] std::size_t watch_weight(key_range range);

class watch_set {
public:
  /// `index` outlives this. `wake` is called when a watch falls behind.
  watch_set(watch_index& index, std::uint64_t member_id, std::function<void()> wake);
  ~watch_set();
  watch_set(const watch_set&) = delete;
  watch_set& operator=(const watch_set&) = delete;

  /// `refusal`, unless empty, is a reason not to create it.
  [[nodiscard]] pb::WatchResponse create(const keyspace& keys, const pb::WatchCreateRequest& request,
                                         const permissions& who, std::string refusal = {});
  /// Nothing if there is no such watch.
  [[nodiscard]] std::optional<pb::WatchResponse> cancel(const keyspace& keys, std::int64_t id);
  /// Cancels the watches that `who` may no longer read.
  [[nodiscard]] std::vector<pb::WatchResponse> reauthorize(const keyspace& keys, const permissions& who);

  /// The watch whose turn it is, or null if none is behind.
  [[nodiscard]] const watch* next_behind();
  /// Clients join fragments by their order on the stream, so nothing else may be sent while this holds.
  [[nodiscard]] bool is_between_fragments() const {
    return !behind_.empty() && watches_.at(behind_.front()).ordinal != 0;
  }
  /// The batch of next_behind() has been sent.
  void advance(const event_batch& sent);

  /// The response to a progress request. Nothing while some watch is not at the index's revision.
  [[nodiscard]] std::optional<pb::WatchResponse> progress(const keyspace& keys) const;
  /// One round of notices for the watches that have asked for them.
  [[nodiscard]] std::vector<pb::WatchResponse> progress_notices(const keyspace& keys);

  [[nodiscard]] std::size_t size() const { return watches_.size(); }
  /// The sum of watch_weight().
  [[nodiscard]] std::size_t weight() const { return weight_; }

private:
  [[nodiscard]] pb::WatchResponse response_for(const keyspace& keys, std::int64_t id) const;
  [[nodiscard]] bool is_current(const watch& one) const;
  void erase(std::int64_t id);

  watch_index& index_;
  std::uint64_t member_id_;
  std::function<void()> wake_;
  std::map<std::int64_t, watch> watches_;
  std::deque<std::int64_t> behind_; ///< IDs, in turn
  std::int64_t next_id_ = 0;
  std::size_t weight_ = 0;
};

} // namespace holdfast::etcd
