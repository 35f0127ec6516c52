#include "actors/runtime/tasks.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "util/log_line.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>

namespace holdfast::runtime {

namespace asio = boost::asio;

/// An Asio executor that passes every function through its scope.
class task_executor {
public:
  std::shared_ptr<task_scope> scope;
  bool never_inline = false;

  bool operator==(const task_executor&) const noexcept = default;
  [[nodiscard]] asio::io_context& query(asio::execution::context_t) const noexcept { return scope->loop_; }
  [[nodiscard]] task_executor require(asio::execution::blocking_t::never_t) const { return {scope, true}; }
  [[nodiscard]] task_executor require(asio::execution::blocking_t::possibly_t) const {
    return {scope, false};
  }

  template <class Function>
  void execute(Function function) const {
    if constexpr (!std::is_same_v<Function, task_scope::step>)
      execute(task_scope::step(std::move(function), std::allocator<void>()));
    else if (never_inline || !scope->loop_.get_executor().running_in_this_thread())
      asio::post(scope->loop_,
                 [owner = scope, next = std::move(function)]() mutable { owner->run(std::move(next)); });
    else
      scope->run(std::move(function));
  }
};

namespace {

task_handler log_task_failure(const char* name) {
  return [name](const std::exception_ptr& thrown) {
    try {
      if (thrown)
        std::rethrow_exception(thrown);
    } catch (const std::exception& error) {
      if (!is_cancellation(error))
        msg::log_line("task_failed").with("task", name).with("reason", error.what()).error();
    }
  };
}

} // namespace

void clock::advance(const asio::any_io_executor& loop, duration span) {
  skipped += span.count();
  // The reactor sleeps until the old deadline unless an earlier timer makes it look again.
  const auto expired = std::make_shared<timer>(loop, time_point());
  expired->async_wait([expired](const boost::system::error_code&) {});
}

task_scope::task_scope(const asio::any_io_executor& loop, std::shared_ptr<actor_card> card)
    : loop_(static_cast<asio::io_context&>(asio::query(loop, asio::execution::context))),
      card_(std::move(card)) {}

asio::any_io_executor task_scope::executor() {
  return task_executor{shared_from_this()};
}

bool task_scope::held() const {
  return card_->held() && !closed_;
}

void task_scope::count(std::uint64_t steps) {
  if (!closed_)
    card_->count(steps);
}

void task_scope::run(step next) {
  if (!closed_ && !busy)
    card_->arrived();
  if (!busy && (held() || !held_.empty()))
    held_.push_back(std::move(next));
  else
    run_now(std::move(next));
}

void task_scope::run_now(step next) {
  if (closed_ || busy) // after the exit, the card belongs to the actor's next run
    return next();
  struct measurement {
    std::shared_ptr<task_scope> scope;
    std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
    ~measurement() {
      scope->busy = false;
      scope->card_->handled(static_cast<std::uint64_t>((std::chrono::steady_clock::now() - began).count()));
    }
  } const measured{shared_from_this()};
  card_->begins(this, static_cast<std::uint64_t>(caf::atom("task")), 0,
                measured.began.time_since_epoch().count());
  busy = true;
  next();
}

void task_scope::release() {
  while (!held_.empty() && !held()) {
    auto next = std::move(held_.front());
    held_.pop_front();
    run_now(std::move(next));
  }
}

void task_scope::close(clock::duration grace) {
  closed_ = true;
  asio::post(loop_, [self = shared_from_this()] { self->release(); });
  if (grace == clock::duration())
    return cancel();
  const auto delay = std::make_shared<timer>(loop_, grace);
  delay->async_wait([self = shared_from_this(), delay](const boost::system::error_code&) { self->cancel(); });
}

void task_scope::cancel() {
  while (!running_.empty())
    running_.extract(running_.begin()).value()->emit(asio::cancellation_type::terminal);
}

// Boost 1.81's co_spawn throws out of the event loop if it is cancelled outside the coroutine that it runs. So the signal
// is registered only in here.
task task_scope::supervise(std::shared_ptr<task_scope> scope, signal_ptr signal, task work) {
  if (scope->closed_)
    throw boost::system::system_error(asio::error::operation_aborted);
  scope->running_.insert(signal);
  const auto unregister = [&signal](task_scope* owner) { owner->running_.erase(signal); };
  const std::unique_ptr<task_scope, decltype(unregister)> registration(scope.get(), unregister);
  co_await std::move(work);
}

void spawn(const asio::any_io_executor& executor, task work, task_handler done) {
  if (executor.target_type() != typeid(task_executor))
    return asio::co_spawn(executor, std::move(work), std::move(done));
  const auto signal = std::make_shared<asio::cancellation_signal>();
  auto finish = [signal, done = std::move(done)](const std::exception_ptr& thrown) { done(thrown); };
  asio::co_spawn(executor,
                 task_scope::supervise(executor.target<task_executor>()->scope, signal, std::move(work)),
                 asio::bind_cancellation_slot(signal->slot(), std::move(finish)));
}

void spawn(const asio::any_io_executor& executor, const char* name, task work) {
  spawn(executor, std::move(work), log_task_failure(name));
}

task make_task(std::function<task()> work) {
  co_await work();
}

void spawn(const asio::any_io_executor& executor, const char* name, std::function<task()> work) {
  spawn(executor, name, make_task(std::move(work)));
}

void spawn_cleanup(const asio::any_io_executor& executor, const char* name, std::function<task()> work) {
  asio::co_spawn(executor, make_task(std::move(work)), log_task_failure(name));
}

task run_on(const asio::any_io_executor& executor, task work) {
  const auto start = [](auto handler, const asio::any_io_executor& where, task what) {
    spawn(
        where, std::move(what),
        [resume = std::make_shared<decltype(handler)>(std::move(handler))](const std::exception_ptr& thrown) {
          asio::post(asio::get_associated_executor(*resume), [resume, thrown] { (*resume)(thrown); });
        });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
      start, asio::use_awaitable, executor, std::move(work));
}

task sleep_for(clock::duration span) {
  // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): the analyzer does not model coroutine promises
  timer delay(co_await asio::this_coro::executor, span);
  co_await delay.async_wait(asio::use_awaitable);
}

task cancellation_point() {
  co_return;
}

task detail::run_blocking(asio::thread_pool::executor_type threads, std::function<void()> work) {
  auto start = [](auto handler, const asio::thread_pool::executor_type& pool, std::function<void()> job) {
    asio::post(pool, [handler = std::move(handler), job = std::move(job)]() mutable {
      std::exception_ptr thrown;
      try {
        job();
      } catch (...) {
        thrown = std::current_exception();
      }
      const auto caller = asio::get_associated_executor(handler);
      asio::post(caller,
                 [resume = std::move(handler), error = std::move(thrown)]() mutable { resume(error); });
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(std::exception_ptr)>(
      start, asio::use_awaitable, std::move(threads), std::move(work));
}

bool is_cancellation(const std::exception& error) {
  const auto* system = dynamic_cast<const boost::system::system_error*>(&error);
  return system != nullptr && system->code() == asio::error::operation_aborted;
}

void rethrow_cancellation(const std::exception& error) {
  if (is_cancellation(error))
    throw;
}

} // namespace holdfast::runtime
