// Evaluates calls on the active member, one after the other, and commits their changes as ordinary transactions.
//
// One batch is in flight at a time, and the calls that arrive meanwhile form the next. Its only precondition is the head,
// which every batch rewrites, so it applies only to the keyspace that it was evaluated on. A batch without changes is
// confirmed by a linearizable read instead. No result is released before that, not even an error. Event loop only.
#pragma once

#include "actors/etcd/call_queue.hpp"
#include "actors/etcd/context.hpp"
#include "etcd/maintenance.hpp"

namespace holdfast::etcd {

class sequencer {
public:
  sequencer(context& shared, call_queue& queue) : shared_(shared), queue_(queue) {}

  /// Runs as long as the actor.
  runtime::task run();
  /// Waits for the batch that is being written, if there is one. Throws status.
  runtime::task await_write();

private:
  enum class outcome : std::uint8_t { idle, committed, failed };

  [[nodiscard]] bool owns(const store_state& state) const;
  boost::asio::awaitable<outcome> take_over(state_ptr state);
  boost::asio::awaitable<outcome> run_batch(state_ptr state);
  runtime::task evaluate(const store_state& state, keyspace& keys, queued_call& call);
  boost::asio::awaitable<msg::write_result> commit(const keyspace& keys);

  context& shared_;
  call_queue& queue_;
  std::optional<maintenance> maintenance_; ///< set while this member owns the keyspace
  runtime::watched_value<bool> writing_;
  std::uint64_t cluster_id_ = 0;
  std::uint64_t term_ = 0;
};

} // namespace holdfast::etcd
