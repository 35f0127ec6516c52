// Serves Watch streams from this member's own copy. The change feed only wakes it: events are read from the history,
// so none is lost when a snapshot replaces the state. Event loop only.
#pragma once

#include "actors/etcd/context.hpp"
#include "etcd/watch_set.hpp"

namespace holdfast::etcd {

class watch_service {
public:
  explicit watch_service(context& shared) : shared_(shared) {}

  /// Runs as long as the actor.
  runtime::task follow_store();
  /// Returns when the client has left. Throws status.
  runtime::task serve(rpc_ptr call, account_ptr who);
  /// Returns the first revision after `revision` that changes one of the ranges, once the client has read its responses.
  /// It also returns after a compaction, a restore or a change of permissions. Throws status, also if the client has left.
  boost::asio::awaitable<std::int64_t> await_change(rpc& call, const std::vector<key_range>& ranges,
                                                    std::uint64_t cluster_id, std::int64_t revision);

private:
  class stream;
  void release_states();
  /// Brings state_ up to date, and moves the index by one step. True if that has arrived. Throws status.
  boost::asio::awaitable<bool> refresh();

  context& shared_;
  watch_index index_;
  state_ptr state_; ///< at or after the index's revision; null without streams
  /// The older states that streams read from, by object_view::bytes_added(). Each stream erases its own.
  std::multimap<std::uint64_t, stream*> kept_;
  std::list<rpc*> streams_;
};

} // namespace holdfast::etcd
