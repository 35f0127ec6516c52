// What the parts of one loop's actor share during one run of it. That loop only.
#pragma once

#include "actors/etcd/accounts.hpp"
#include "actors/etcd/call_records.hpp"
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

struct lock_queue;

/// The state that a read uses, and how to get a later one that serves it as well.
struct read_source {
  state_ptr state;
  std::function<boost::asio::awaitable<state_ptr>()> read;

  runtime::task renew() { state = co_await read(); }
};

struct context {
  context(etcd_parts from, std::shared_ptr<loop_set> all, task_starter starter)
      : parts(std::move(from)), loops(std::move(all)), start_task(std::move(starter)),
        source(*parts.store, role, *loops, start_task) {}

  /// See loop_set::on_primary().
  runtime::task on_primary(const primary_work& work) const {
    return primary != nullptr ? work(*primary) : loops->on_primary(work);
  }
  /// As compute_on(). `reader` is the call if the work is for a read or a watch, which no write waits for.
  runtime::task compute(const std::string& user, const std::function<void()>& work,
                        const rpc* reader = nullptr);
  /// For response_extension. It takes the one place for a response above the usual limit into `place`.
  [[nodiscard]] std::function<std::size_t()> lone_response_for(const std::string& user,
                                                               std::optional<share>& place) const;

  struct response_steps {
    std::function<std::size_t()> build; ///< returns the memory that the response takes
    std::function<void()> discard; ///< a call that waits must hold neither a response nor a view of the store
    std::function<runtime::task()> prepare{}; ///< before it is built again
  };
  /// Computes a response and takes its memory. While the user has none, it waits and builds again. Nothing if there was none
  /// within `patience`.
  boost::asio::awaitable<std::optional<share>> compute_response(const rpc& call, const response_steps& steps,
                                                                std::chrono::milliseconds patience);
  /// Sends what `read` returns, unless that is empty. False if compute_response() has found no memory. `from`, unless null,
  /// is what `read` uses.
  boost::asio::awaitable<bool> send_read(rpc& call, const std::function<std::string()>& read,
                                         std::chrono::milliseconds patience, read_source* from = nullptr);

  /// A call for the active member in the name of that client, without its request.
  [[nodiscard]] call_ptr make_call(const rpc_ptr& client, encoding response) const;
  /// Returns when it has succeeded. Throws status.
  runtime::task submit(call_ptr call);
  /// A keyspace with every write that was acknowledged before. Throws status.
  /// A standby learns the revision by counting `range` on the active node.
  boost::asio::awaitable<state_ptr> read_current(const rpc_ptr& client, key_range range);

  /// Logs the missing permission, if `error` is a denial.
  void log_if_denied(const std::string& user, const status& error);

  const etcd_parts parts;
  const std::shared_ptr<loop_set> loops;
  const task_starter start_task;
  primary_parts* primary = nullptr; ///< null on the other loops
  member_role role{parts, *loops};
  keyspace_source source;
  account_cache accounts;
  call_traces traces;
  runtime::published<std::shared_ptr<const lock_queue>> last_lock_queue; ///< workers use it too
  net::log_limiter denials{std::chrono::seconds(10), 64};                ///< by user

private:
  runtime::task end_turn();

  runtime::clock::duration turn_spent_{}; ///< on costly work since the loop has last looked at its sockets
};

/// Lets the loop's other work pass.
runtime::task yield();
[[nodiscard]] std::uint64_t random_number();

} // namespace holdfast::etcd
