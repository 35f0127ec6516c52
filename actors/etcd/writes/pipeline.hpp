// The batches that the sequencer has evaluated, until they have committed or failed. It releases their results.
//
// A batch's only precondition is the head as the batch before leaves it, so it applies only to the keyspace that it was
// evaluated on. A batch without changes holds if the one before is applied, and a linearizable read still shows this
// member's term. No result is released before that, not even an error. Primary loop only.
#pragma once

#include "actors/etcd/context.hpp"
#include "actors/etcd/writes/batch_pacer.hpp"
#include "actors/etcd/writes/call_queue.hpp"

#include <deque>
#include <set>

namespace holdfast::etcd {

[[nodiscard]] msg::transaction_ptr transaction_of(const keyspace& keys, msg::proposal_id proposal = 0);

class pipeline {
public:
  struct batch {
    std::shared_ptr<const keyspace> keys; ///< see keyspace::into_proposed()
    std::set<std::int64_t> granted_leases;
    msg::proposal_id proposal = 0; ///< 0: it has no changes
    std::uint64_t index = 0;       ///< of its log entry
    runtime::watched_value<std::optional<msg::write_status>> outcome;
  };
  using batch_ptr = std::shared_ptr<batch>;

  pipeline(context& shared, call_queue& queue) : shared_(shared), queue_(queue) {}

  /// The keyspace after all batches. `applied` has at least those that pop_ended() has returned.
  [[nodiscard]] keyspace keys_after(const store_state& applied) const;
  void submit(keyspace keys, const std::vector<call_ptr>& calls, std::set<std::int64_t> granted_leases);
  /// Takes the oldest batch out if it has an outcome. Otherwise null.
  [[nodiscard]] batch_ptr pop_ended();
  [[nodiscard]] std::size_t size() const { return batches_.size(); }
  /// When it takes the next batch, unless one ends before.
  [[nodiscard]] runtime::clock::time_point ready_at() const;
  /// Waits for the batches that are being written now. Throws status.
  runtime::task await_writes();

  runtime::watched_value<bool> ends; ///< set when a batch gets its outcome, as is call_queue::changes

private:
  runtime::task commit(batch_ptr own, batch_ptr last_write, msg::transaction_ptr tx,
                       std::vector<call_ptr> calls);
  boost::asio::awaitable<msg::write_result> confirm(const batch& own, batch_ptr last_write);
  runtime::task release(const batch& own, const std::vector<call_ptr>& calls);

  context& shared_;
  call_queue& queue_;
  std::deque<batch_ptr> batches_;
  batch_pacer pacer_{1};
};

} // namespace holdfast::etcd
