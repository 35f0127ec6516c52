// Evaluates calls on the active member, one after the other, and commits their changes as ordinary transactions.
//
// It evaluates the next batch while earlier ones are in the pipeline. After a failure it waits for all of them.
//
// Lease renewals change nothing in the keyspace, so a second task answers them without waiting for a batch. Primary loop only.
#pragma once

#include "actors/etcd/writes/pipeline.hpp"
#include "actors/serving/expiry_horizon.hpp"
#include "etcd/maintenance.hpp"

namespace holdfast::etcd {

class sequencer {
public:
  sequencer(context& shared, call_queue& queue) : shared_(shared), queue_(queue) {}

  /// These two run as long as the actor.
  runtime::task run();
  runtime::task renew_leases();
  runtime::task await_writes() { return pipeline_.await_writes(); }

private:
  enum class outcome : std::uint8_t { idle, advanced, failed };

  [[nodiscard]] bool owns(const store_state& state) const;
  boost::asio::awaitable<outcome> take_over(state_ptr state);
  boost::asio::awaitable<outcome> run_batch(state_ptr state, std::vector<call_ptr>& batch);
  boost::asio::awaitable<outcome> step();
  void retire_batches();
  [[nodiscard]] bool allows_large(const store_state& state) const;
  boost::asio::awaitable<bool> renew_some(const store_state& state, std::vector<call_ptr>& taken);
  [[nodiscard]] time_point expiry_horizon(time_point now);
  runtime::task evaluate(const store_state& state, keyspace& keys, queued_call& call, lease_timers& timers,
                         api::work_pool& worker);

  context& shared_;
  call_queue& queue_;
  std::optional<maintenance> maintenance_; ///< set while this member owns the keyspace
  renewal_book renewals_;
  time_point judged_renewal_ = time_point::max(); ///< when the one arrived that is neither queued nor noted
  serving::expiry_horizon stalls_;
  lease_reserve reserve_;
  history_throttle throttle_;
  /// Each task has its own thread, so that it waits for no other work.
  api::work_pool batch_worker_{1};
  api::work_pool renewal_worker_{1};
  pipeline pipeline_{shared_, queue_};
  bool draining_ = false;        ///< the pipeline takes no batch until it is empty
  std::uint64_t last_index_ = 0; ///< of the newest entry that has left the pipeline
  std::uint64_t cluster_id_ = 0;
  std::uint64_t term_ = 0;
};

} // namespace holdfast::etcd
