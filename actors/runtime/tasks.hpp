// Tasks: coroutines that run as part of an actor (architecture §2).
//
// A task runs on the executor of its actor's task_scope. Each step between two waits counts as a message of the actor, and no
// step runs while the actor is suspended. When the actor exits, the wait is interrupted and every further co_await throws.
// A task outlives its actor while it unwinds, so it must own what it refers to. Loop thread only, unless noted.
#pragma once

#include "actors/runtime/clock.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_set>

namespace holdfast::runtime {

class actor_card;
using task = boost::asio::awaitable<void>;
/// Gets what the task threw, or null. A task that is cancelled before it starts does not run at all.
using task_handler = std::function<void(const std::exception_ptr&)>;

struct task_origin {
  label name = nullptr;
  label sender = nullptr;    ///< null: the actor itself
  std::uint64_t request = 0; ///< see current_request()
};

/// The tasks of one run of an actor.
class task_scope : public std::enable_shared_from_this<task_scope> {
public:
  /// `loop` is the executor of an io_context.
  task_scope(const boost::asio::any_io_executor& loop, std::shared_ptr<actor_card> card);

  /// Timers, sockets and posted functions that use it are counted and held too. It may be posted to from any thread.
  [[nodiscard]] boost::asio::any_io_executor executor();
  /// From a suspension until the actor has handled the messages that arrived during it. Any thread.
  [[nodiscard]] bool held() const;
  /// Counts work that was done for the actor outside its tasks.
  void count(std::uint64_t steps);
  [[nodiscard]] actor_card& card() const { return *card_; }
  /// Runs the steps that were held.
  void release();
  /// No task starts from now on. Running ones are cancelled after `grace`.
  void close(clock::duration grace = {});

  /// Set while the actor handles a message or step, so that nested steps are not counted again.
  bool busy = false;

private:
  friend class task_executor;
  friend void spawn(const boost::asio::any_io_executor& executor, task work, task_handler done,
                    const task_origin& origin);
  using step = boost::asio::detail::executor_function;
  using signal_ptr = std::shared_ptr<boost::asio::cancellation_signal>;

  struct queued_step {
    std::shared_ptr<task_record> owner;
    step function;
    std::int64_t queued_ns = 0; ///< 0: not sampled
  };

  static task supervise(std::shared_ptr<task_record> record, signal_ptr signal, task work);
  void run(queued_step next);
  void run_now(queued_step next);
  void cancel();

  boost::asio::io_context& loop_;
  const std::shared_ptr<actor_card> card_;
  std::weak_ptr<task_record> callbacks_; ///< stands for the steps that belong to no task
  std::deque<queued_step> held_;
  std::unordered_set<signal_ptr> running_;
  std::atomic<bool> closed_ = false;
};

/// Starts a task of the actor that `executor` belongs to. On any other executor it is a plain coroutine.
void spawn(const boost::asio::any_io_executor& executor, task work, task_handler done,
           const task_origin& origin);
/// The same for a task that calls name_task().
void spawn(const boost::asio::any_io_executor& executor, task work, task_handler done);
/// The same for the task `name`, a literal, whose failure is logged.
void spawn(const boost::asio::any_io_executor& executor, const char* name, task work);
/// The closure lives until the task ends.
[[nodiscard]] task make_task(std::function<task()> work);
void spawn(const boost::asio::any_io_executor& executor, const char* name, std::function<task()> work);
/// A task that releases resources. It runs to its end even after the actor has exited.
void spawn_cleanup(const boost::asio::any_io_executor& executor, const char* name,
                   std::function<task()> work);
/// Spawns `work` and waits for it. Throws what it throws.
task run_on(const boost::asio::any_io_executor& executor, task work);

task sleep_for(clock::duration span);
/// Polls `condition`. False if it does not hold within `limit`.
boost::asio::awaitable<bool> wait_until(const std::function<bool()>& condition, clock::duration limit,
                                        clock::duration interval = std::chrono::milliseconds(10));
/// Throws if the calling task has been cancelled.
task cancellation_point();
[[nodiscard]] bool is_cancellation(const std::exception& error);
/// For handlers that catch std::exception.
void rethrow_cancellation(const std::exception& error);

namespace detail {
/// The part of offload() that does not depend on the work. Asio's templates would add dozens of functions to each use.
task run_blocking(boost::asio::thread_pool::executor_type threads, std::function<void()> work);
} // namespace detail

/// Runs blocking `work` on `threads` and returns or throws what it does. Cancellation takes effect after `work` has ended,
/// so `work` may refer to the caller's variables.
template <class Work>
boost::asio::awaitable<std::invoke_result_t<Work&>> offload(boost::asio::thread_pool::executor_type threads,
                                                            Work work) {
  std::optional<std::invoke_result_t<Work&>> result;
  std::optional<Work> job(std::move(work));
  auto run = [&] {
    auto owned = std::move(*job); // destroyed on that thread, because closing a file may block too
    job.reset();
    result.emplace(owned());
  };
  co_await detail::run_blocking(std::move(threads), run);
  co_await cancellation_point();
  co_return std::move(*result);
}

} // namespace holdfast::runtime
