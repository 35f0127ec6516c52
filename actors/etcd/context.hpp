// What the parts of the etcd actor share during one run of it. Event loop only.
#pragma once

#include "actors/etcd/accounts.hpp"
#include "actors/etcd/keyspace_source.hpp"
#include "actors/etcd/rpc.hpp"
#include "actors/serving/work_pool.hpp"
#include "net/log_limiter.hpp"

namespace holdfast::etcd {

/// Runs `work` on the loop if it is short, and otherwise again from its beginning on `workers`, in `user`'s turn.
/// Throws what it throws, or status.
runtime::task compute_on(api::work_pool& workers, const api::work_terms& terms, const std::string& user,
                         const std::function<void()>& work);

/// For writes and renewals. The limits on calls bound the work that waits.
inline const api::work_terms urgent_work{.unlimited = true, .foreground = true};

struct context {
  context(etcd_parts from, std::shared_ptr<client_budgets> shared_budgets, task_starter starter)
      : parts(std::move(from)), budgets(std::move(shared_budgets)), start_task(std::move(starter)),
        source(*parts.store, role, start_task) {}

  /// For work that a write may wait for.
  runtime::task compute(const std::string& user, const std::function<void()>& work) {
    return compute_on(workers, urgent_work, user, work);
  }
  /// Sends what `read` returns, which is the same each time; nothing if that is empty. False if the user has had no
  /// memory for it within `patience`. Throws as compute_on().
  boost::asio::awaitable<bool> send_read(rpc& call, const std::string& user,
                                         const std::function<std::string()>& read,
                                         std::chrono::milliseconds patience);

  /// Logs the missing permission, if `error` is a denial.
  void log_if_denied(const std::string& user, const status& error);

  const etcd_parts parts;
  const std::shared_ptr<client_budgets> budgets; ///< calls may outlive the actor
  const task_starter start_task;
  member_role role{parts};
  keyspace_source source;
  account_cache accounts;
  api::work_pool workers{2};
  /// Of normal priority, because a watch that falls too far behind is cancelled by a compaction.
  api::work_pool watch_workers{2};
  net::log_limiter denials{std::chrono::seconds(10), 64}; ///< by user
};

/// Lets the loop's other work pass.
runtime::task yield();
[[nodiscard]] std::uint64_t random_number();

} // namespace holdfast::etcd
