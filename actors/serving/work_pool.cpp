#include "actors/serving/work_pool.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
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
  place(lane& in, std::string_view user, bool unlimited, asio::any_io_executor loop)
      : lane_(in), bell_(std::move(loop)) {
    const auto mine = lane_.queue.enter(user, unlimited);
    if (!mine)
      throw api_error(unavailable("", "Too many expensive requests are queued; try again"));
    ticket_ = *mine;
    lane_.places.emplace(ticket_, this);
    bell_.expires_at(steady_clock::time_point::max());
  }
  ~place() {
    lane_.places.erase(ticket_);
    lane_.queue.leave(ticket_, used, steady_clock::now());
    lane_.begin_next();
  }
  place(const place&) = delete;
  place& operator=(const place&) = delete;

  void call() {
    called_ = true;
    bell_.cancel();
  }
  void wake() { bell_.cancel(); }
  /// Throws msg::work_cancelled if the client leaves first.
  asio::awaitable<void> turn(const std::atomic<bool>& gone) {
    boost::system::error_code woken;
    const runtime::waiting_for waiting("its turn on a worker thread");
    while (!called_ && !gone)
      co_await bell_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    if (!called_)
      throw msg::work_cancelled();
  }

  std::chrono::nanoseconds used{};

private:
  lane& lane_;
  runtime::timer bell_;
  fair_queue::ticket ticket_ = 0;
  bool called_ = false;
};

work_pool::work_pool(unsigned threads)
    : threads_(threads), background_{fair_queue(threads)}, foreground_{fair_queue(threads)} {}

work_pool::~work_pool() {
  for (auto* one : {&background_, &foreground_})
    if (one->threads)
      one->threads->join();
}

void work_pool::set_process_memory(std::uint64_t bytes) {
  process_memory = bytes;
}

unsigned work_pool::usual_threads() {
  return std::max(std::thread::hardware_concurrency() / 2, 2U);
}

void work_pool::lane::begin_next() {
  while (const auto next = queue.next(steady_clock::now()))
    places.at(*next)->call();
}

asio::awaitable<void> work_pool::run(std::string_view user, std::shared_ptr<net::http_exchange> client,
                                     std::chrono::nanoseconds& spent, std::function<void()> work,
                                     const work_terms& terms) {
  const std::chrono::nanoseconds budget = std::chrono::milliseconds(msg::limit_of::worker_work);
  auto& own = terms.foreground ? foreground_ : background_;
  if (!own.threads)
    own.threads.emplace(threads_);
  const auto workers = own.threads->get_executor();
  const auto loop = co_await asio::this_coro::executor;
  const auto mine = std::make_shared<place>(own, user, terms.unlimited, loop);
  const auto gone = std::make_shared<std::atomic<bool>>(client && client->gone());
  if (client)
    client->on_gone([gone, waiting = std::weak_ptr(mine)] {
      gone->store(true, std::memory_order_relaxed);
      if (const auto alive = waiting.lock())
        alive->wake();
    });
  own.begin_next();
  co_await mine->turn(*gone);
  if (terms.abandoned && terms.abandoned())
    throw msg::work_cancelled();
  ++pieces_;
  const auto piece = [&] {
    if (!terms.foreground)
      step_back();
    return perform(work, gone, budget - spent);
  };
  const auto done = co_await runtime::offload(workers, piece);
  mine->used = done.used;
  spent += done.used;
  if (done.thrown)
    std::rethrow_exception(done.thrown);
}

} // namespace holdfast::api
