// Gives out the keyspace as this member has it. Event loop only.
#pragma once

#include "actors/etcd/member_role.hpp"
#include "etcd/keyspace.hpp"
#include "etcd/timeline.hpp"

namespace holdfast::etcd {

/// How long a call waits for an active member before it is refused. etcdctl gives up after 5 s, and should hear why.
inline constexpr std::chrono::seconds call_patience{4};
/// How long a call waits for the entries of its deferred deletion. After that its outcome is reported as unknown.
inline constexpr std::chrono::seconds deletion_patience{60};

/// One view of the store.
struct store_state {
  keyspace keys;
  store_marks marks;
  /// Equal in two views only if they have the same accounts and permissions.
  std::array<msg::revision, 4> accounts;

  /// Throws status if the cluster has not finished its upgrade.
  void require_format() const;
};
using state_ptr = std::shared_ptr<const store_state>;

/// Starts a task of the actor, and keeps the actor's parts alive until it has ended.
using task_starter = std::function<void(runtime::label name, runtime::task work)>;

class keyspace_source {
public:
  keyspace_source(api::store_client& store, const member_role& role, loop_set& loops, task_starter start_task)
      : store_(store), role_(role), loops_(loops), start_task_(std::move(start_task)) {}

  /// The store has applied something.
  void note_change();

  /// What this member has applied, whether or not it may be served. Null if the store has no view.
  boost::asio::awaitable<state_ptr> applied();
  /// The same, proven current by a round that begins after the call. Null if that has failed by `deadline`.
  boost::asio::awaitable<state_ptr> confirmed(runtime::clock::time_point deadline);
  /// A keyspace that may be served, and is not older than any that this member's clients have seen. Throws status.
  boost::asio::awaitable<state_ptr> read(msg::consistency how,
                                         std::chrono::milliseconds patience = call_patience);
  /// What this member has applied, once it has that revision. Null if that takes longer than `patience`.
  boost::asio::awaitable<state_ptr> reached(std::uint64_t cluster_id, std::int64_t revision,
                                            std::chrono::seconds patience);

  runtime::watched_value<bool> changes;

private:
  using read_round = runtime::watched_value<state_ptr>;

  [[nodiscard]] state_ptr state_of(msg::view_ptr view);
  runtime::task run_round(std::shared_ptr<read_round> round);

  api::store_client& store_;
  const member_role& role_;
  loop_set& loops_;
  task_starter start_task_;
  marks_reader marks_;
  state_ptr last_;                         ///< until the next change
  std::shared_ptr<read_round> next_round_; ///< reads may still join it
};

} // namespace holdfast::etcd
