// What the parts of the etcd actor share during one run of it. Event loop only.
#pragma once

#include "actors/etcd/accounts.hpp"
#include "actors/etcd/keyspace_source.hpp"
#include "actors/etcd/rpc.hpp"
#include "actors/serving/work_pool.hpp"
#include "net/log_limiter.hpp"

namespace holdfast::etcd {

struct context {
  context(etcd_parts from, std::shared_ptr<client_budgets> shared_budgets, task_starter start_task)
      : parts(std::move(from)), budgets(std::move(shared_budgets)),
        source(*parts.store, role, std::move(start_task)) {}

  /// Runs `work` on the loop if it is short, and otherwise again from its beginning on a worker, in `user`'s turn.
  /// Throws what it throws, or status.
  runtime::task compute(const std::string& user, const std::function<void()>& work);

  /// Logs the missing permission, if `error` is a denial.
  void log_if_denied(const std::string& user, const status& error);

  const etcd_parts parts;
  const std::shared_ptr<client_budgets> budgets; ///< calls may outlive the actor
  member_role role{parts};
  keyspace_source source;
  account_cache accounts;
  api::work_pool workers{2};
  net::log_limiter denials{std::chrono::seconds(10), 64}; ///< by user
};

/// Lets the loop's other work pass.
runtime::task yield();
[[nodiscard]] std::uint64_t random_number();

} // namespace holdfast::etcd
