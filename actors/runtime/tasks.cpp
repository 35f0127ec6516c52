#include "actors/runtime/tasks.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/message_recorder.hpp"
#include "util/log_line.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>

namespace holdfast::runtime {

namespace asio = boost::asio;

/// An Asio executor that passes every function through its scope. Each task has its own, which identifies its steps.
class task_executor {
public:
  std::shared_ptr<task_record> record;
  bool never_inline = false;

  bool operator==(const task_executor&) const noexcept = default;
  [[nodiscard]] asio::io_context& query(asio::execution::context_t) const noexcept {
    return record->scope->loop_;
  }
  [[nodiscard]] task_executor require(asio::execution::blocking_t::never_t) const { return {record, true}; }
  [[nodiscard]] task_executor require(asio::execution::blocking_t::possibly_t) const {
    return {record, false};
  }

  template <class Function>
  void execute(Function function) const {
    auto* scope = record->scope.get();
    if constexpr (!std::is_same_v<Function, task_scope::step>)
      execute(task_scope::step(std::move(function), std::allocator<void>()));
    else if (never_inline || !scope->loop_.get_executor().running_in_this_thread())
      asio::post(scope->loop_, [scope, next = task_scope::queued_step{record, std::move(function),
                                                                      sampled_time()}]() mutable {
        scope->run(std::move(next));
      });
    else
      scope->run({record, std::move(function)});
  }

private:
  /// A prime, so that the samples do not fall on the same step of each request.
  static constexpr unsigned sampled_one_in = 13;

  [[nodiscard]] std::int64_t sampled_time() const {
    thread_local unsigned posted = 0;
    const bool sampled = ++posted % sampled_one_in == 0 || record->scope->card_->recorder().traced();
    return sampled ? std::chrono::steady_clock::now().time_since_epoch().count() : 0;
  }
};

namespace {

std::shared_ptr<task_record> make_record(const std::shared_ptr<task_scope>& scope,
                                         const task_origin& origin) {
  auto record = std::make_shared<task_record>();
  record->scope = scope;
  record->list = &scope->card().tasks();
  record->name.store(origin.name, std::memory_order_relaxed);
  record->sender = origin.sender != nullptr ? origin.sender : scope->card().name_label();
  record->request = origin.request;
  // A task that has noted a wait for this actor, and then calls into it directly, waits for the new task.
  if (auto* caller = current_task; caller != nullptr && caller->noted.request == 0 &&
                                   label_text(caller->noted.actor) == scope->card().name()) {
    static std::atomic<std::uint64_t> last_call = std::uint64_t{1} << 52U; // above the IDs of the asker
    caller->noted.request = record->request = ++last_call;
    record->sender = caller->scope->card().name_label();
  }
  return record;
}

/// Lists the task until the result is destroyed.
auto list_task(task_record& record) {
  const auto unlist = [](task_record* listed) {
    if (!listed->has_user && !listed->client.empty())
      listed->list->count_requests(listed->client, 1, listed->step_ns);
    listed->unlink();
  };
  record.started_ns.store(record.step_ns, std::memory_order_relaxed);
  record.list->live.push_back(record);
  return std::unique_ptr<task_record, decltype(unlist)>(&record, unlist);
}

task run_listed(std::shared_ptr<task_record> record, std::function<task()> work) {
  const auto listed = list_task(*record);
  co_await work();
}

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
  auto record = callbacks_.lock();
  if (!record)
    callbacks_ = record = make_record(shared_from_this(), {"callback"});
  return task_executor{std::move(record)};
}

bool task_scope::held() const {
  return card_->held() && !closed_;
}

void task_scope::count(std::uint64_t steps) {
  if (!closed_)
    card_->count(steps);
}

void task_scope::run(queued_step next) {
  if (!closed_ && !busy)
    card_->arrived();
  if (!busy && (held() || !held_.empty()))
    held_.push_back(std::move(next));
  else
    run_now(std::move(next));
}

void task_scope::run_now(queued_step next) {
  struct measurement {
    task_record& owner;
    task_record* outer;
    bool counted;
    recorded_message step{};
    ~measurement() {
      current_task = outer;
      if (!counted)
        return;
      owner.scope->busy = false;
      step.task = owner.name;
      step.sender = owner.client.empty() ? owner.sender : "client";
      const auto took = std::chrono::steady_clock::now().time_since_epoch().count() - step.began_ns;
      owner.scope->card_->recorder().describe_step(step);
      owner.scope->card_->handled(static_cast<std::uint64_t>(took), owner.client);
    }
  };
  auto& owner = *next.owner;
  // After the exit, the card belongs to the actor's next run.
  measurement measured{owner, std::exchange(current_task, &owner), !closed_ && !busy};
  if (measured.outer == &owner && !measured.counted)
    return next.function();
  const auto now_ns = std::chrono::steady_clock::now().time_since_epoch().count();
  measured.step.began_ns = now_ns;
  measured.step.waited_ns = next.queued_ns == 0 ? -1 : now_ns - next.queued_ns;
  measured.step.awaited = owner.is_linked() ? owner.awaited() : nullptr;
  measured.step.awaited_ns = now_ns - std::exchange(owner.step_ns, now_ns);
  owner.noted = {};
  if (measured.counted) {
    card_->begins(this, static_cast<std::uint64_t>(caf::atom("task")), nullptr, now_ns);
    busy = true;
  }
  next.function();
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
task task_scope::supervise(std::shared_ptr<task_record> record, signal_ptr signal, task work) {
  const auto& scope = record->scope;
  const auto listed = list_task(*record);
  if (scope->closed_)
    throw boost::system::system_error(asio::error::operation_aborted);
  scope->running_.insert(signal);
  const auto unregister = [&signal](task_scope* owner) { owner->running_.erase(signal); };
  const std::unique_ptr<task_scope, decltype(unregister)> registration(scope.get(), unregister);
  co_await std::move(work);
}

void spawn(const asio::any_io_executor& executor, task work, task_handler done, const task_origin& origin) {
  if (executor.target_type() != typeid(task_executor))
    return asio::co_spawn(executor, std::move(work), std::move(done));
  const auto signal = std::make_shared<asio::cancellation_signal>();
  auto finish = [signal, done = std::move(done)](const std::exception_ptr& thrown) { done(thrown); };
  const auto record = make_record(executor.target<task_executor>()->record->scope, origin);
  asio::co_spawn(asio::any_io_executor(task_executor{record}),
                 task_scope::supervise(record, signal, std::move(work)),
                 asio::bind_cancellation_slot(signal->slot(), std::move(finish)));
}

void spawn(const asio::any_io_executor& executor, task work, task_handler done) {
  spawn(executor, std::move(work), std::move(done), {"request"});
}

void spawn(const asio::any_io_executor& executor, const char* name, task work) {
  spawn(executor, std::move(work), log_task_failure(name), {name});
}

task make_task(std::function<task()> work) {
  co_await work();
}

void spawn(const asio::any_io_executor& executor, const char* name, std::function<task()> work) {
  spawn(executor, name, make_task(std::move(work)));
}

void spawn_cleanup(const asio::any_io_executor& executor, const char* name, std::function<task()> work) {
  if (executor.target_type() != typeid(task_executor))
    return spawn(executor, name, std::move(work));
  const auto record = make_record(executor.target<task_executor>()->record->scope, {name});
  asio::co_spawn(asio::any_io_executor(task_executor{record}), run_listed(record, std::move(work)),
                 log_task_failure(name));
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
  note_wait("a timer");
  co_await delay.async_wait(asio::use_awaitable);
}

// NOLINTBEGIN(clang-analyzer-core.CallAndMessage): as in sleep_for()
asio::awaitable<bool> wait_until(const std::function<bool()>& condition, clock::duration limit,
                                 clock::duration interval) {
  for (const auto deadline = clock::now() + limit; !condition();) {
    if (clock::now() >= deadline)
      co_return false;
    co_await sleep_for(interval);
  }
  co_return true;
}
// NOLINTEND(clang-analyzer-core.CallAndMessage)

task cancellation_point() {
  co_return;
}

task detail::run_blocking(asio::thread_pool::executor_type threads, std::function<void()> work) {
  auto start = [](auto handler, const asio::thread_pool::executor_type& pool, std::function<void()> job) {
    note_wait("a worker thread", true);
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
