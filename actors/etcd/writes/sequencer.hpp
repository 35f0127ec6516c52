// Evaluates calls on the active member, one after the other, and commits their changes as ordinary transactions.
//
// One batch is in flight at a time, and the calls that arrive meanwhile form the next. Its only precondition is the head,
// which every batch rewrites, so it applies only to the keyspace that it was evaluated on. A batch without changes is
// confirmed by a linearizable read instead. No result is released before that, not even an error.
//
// Lease renewals change nothing in the keyspace, so a second task answers them without waiting for a batch. Event loop only.
#pragma once

#include "actors/etcd/context.hpp"
#include "actors/etcd/writes/call_queue.hpp"
#include "actors/serving/expiry_horizon.hpp"
#include "etcd/maintenance.hpp"

namespace holdfast::etcd {

class sequencer {
public:
  sequencer(context& shared, call_queue& queue) : shared_(shared), queue_(queue) {}

  /// These two run as long as the actor.
  runtime::task run();
  runtime::task renew_leases();
  /// Waits for the batch that is being written, if there is one. Throws status.
  runtime::task await_write();

private:
  enum class outcome : std::uint8_t { idle, committed, failed };

  [[nodiscard]] bool owns(const store_state& state) const;
  boost::asio::awaitable<outcome> take_over(state_ptr state);
  boost::asio::awaitable<outcome> run_batch(state_ptr state, std::vector<call_ptr>& batch);
  boost::asio::awaitable<outcome> step(state_ptr state);
  boost::asio::awaitable<bool> renew_some(const store_state& state, std::vector<call_ptr>& taken);
  [[nodiscard]] time_point expiry_horizon(time_point now);
  runtime::task evaluate(const store_state& state, keyspace& keys, queued_call& call, lease_timers& timers,
                         api::work_pool& worker);
  boost::asio::awaitable<msg::write_result> commit(const keyspace& keys);

  context& shared_;
  call_queue& queue_;
  std::optional<maintenance> maintenance_; ///< set while this member owns the keyspace
  renewal_book renewals_;
  time_point judged_renewal_ = time_point::max(); ///< when the one arrived that is neither queued nor noted
  serving::expiry_horizon stalls_;
  lease_reserve reserve_;
  /// Each task has its own thread, so that it waits for no other work.
  api::work_pool batch_worker_{1};
  api::work_pool renewal_worker_{1};
  runtime::watched_value<bool> writing_;
  std::uint64_t cluster_id_ = 0;
  std::uint64_t term_ = 0;
};

} // namespace holdfast::etcd
