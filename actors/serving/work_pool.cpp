#include "actors/serving/work_pool.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "objects/error_body.hpp"
#include "util/json_memory.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <thread>

namespace holdfast::api {
namespace {

namespace asio = boost::asio;
using steady_clock = runtime::clock;

std::atomic<std::uint64_t> process_memory{UINT64_MAX};

struct outcome {
  std::chrono::nanoseconds used{};
  std::exception_ptr thrown;
};

/// The loop's thread and the log's writer come first where cores are few.
void step_back() {
  constexpr int niceness = 10;
  static thread_local const int done = setpriority(PRIO_PROCESS, 0, niceness); // Linux: of this thread alone
  static_cast<void>(done);
}

/// On a worker.
outcome perform(const std::function<void()>& work, const std::shared_ptr<const std::atomic<bool>>& gone,
                std::chrono::nanoseconds budget) {
  step_back();
  outcome out;
  const auto began = msg::thread_cpu_time();
  try {
    const msg::work_meter meter(budget, gone.get());
    const msg::json_memory_budget memory(process_memory / 4);
    work();
  } catch (...) {
    out.thrown = std::current_exception();
  }
  out.used = msg::thread_cpu_time() - began;
  return out;
}

} // namespace

/// One request's place in the queue, from its coming to its end, however that comes.
class work_pool::place {
public:
  place(work_pool& in, std::string_view user, bool unlimited, asio::any_io_executor loop)
      : pool_(in), bell_(std::move(loop)) {
    const auto mine = pool_.queue_.enter(user, unlimited);
    if (!mine)
      throw api_error(unavailable("", "Too many expensive requests are queued; try again"));
    ticket_ = *mine;
    pool_.places_.emplace(ticket_, this);
    bell_.expires_at(steady_clock::time_point::max());
  }
  ~place() {
    pool_.places_.erase(ticket_);
    pool_.queue_.leave(ticket_, used, steady_clock::now());
    pool_.begin_next();
  }
  place(const place&) = delete;
  place& operator=(const place&) = delete;

  void call() {
    called_ = true;
    bell_.cancel();
  }
  asio::awaitable<void> turn() {
    boost::system::error_code woken;
    while (!called_)
      co_await bell_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }

  std::chrono::nanoseconds used{};

private:
  work_pool& pool_;
  runtime::timer bell_;
  fair_queue::ticket ticket_ = 0;
  bool called_ = false;
};

work_pool::work_pool(unsigned threads) : queue_(threads), threads_(threads) {}

work_pool::~work_pool() {
  threads_.join();
}

void work_pool::set_process_memory(std::uint64_t bytes) {
  process_memory = bytes;
}

unsigned work_pool::usual_threads() {
  return std::max(std::thread::hardware_concurrency() / 2, 2U);
}

void work_pool::begin_next() {
  while (const auto next = queue_.next(steady_clock::now()))
    places_.at(*next)->call();
}

asio::awaitable<void> work_pool::run(std::string_view user, std::shared_ptr<net::http_exchange> client,
                                     std::chrono::nanoseconds& spent, std::function<void()> work, bool unlimited) {
  const std::chrono::nanoseconds budget = std::chrono::milliseconds(msg::limit_of::worker_work);
  place mine(*this, user, unlimited, co_await asio::this_coro::executor);
  const auto gone = std::make_shared<std::atomic<bool>>(client && client->gone());
  if (client)
    client->on_gone([gone] { gone->store(true, std::memory_order_relaxed); });
  begin_next();
  co_await mine.turn();
  ++pieces_;
  const auto piece = [&] { return perform(work, gone, budget - spent); };
  const auto done = co_await runtime::offload(threads_.get_executor(), piece);
  mine.used = done.used;
  spent += done.used;
  if (done.thrown)
    std::rethrow_exception(done.thrown);
}

} // namespace holdfast::api
