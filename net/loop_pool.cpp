#include "net/loop_pool.hpp"

#include "util/log_line.hpp"

#include <boost/asio/post.hpp>
#include <pthread.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>

namespace holdfast::net {

namespace {

constexpr auto load_interval = std::chrono::milliseconds(100);

std::chrono::nanoseconds cpu_time_of(clockid_t clock) {
  timespec used{};
  ::clock_gettime(clock, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

} // namespace

std::size_t loops_for(double busy_cores, std::size_t most) {
  constexpr double busy_enough = 0.7;
  return std::min(static_cast<std::size_t>(busy_cores / busy_enough) + 1, most);
}

void loop_pool::stop() {
  for (const auto& one : started_) {
    one->loop.stop();
    if (one->thread.joinable())
      one->thread.join();
  }
}

boost::asio::io_context& loop_pool::context(std::size_t loop) {
  return loop == 0 ? own_ : further_[loop - 1]->loop.context();
}

bool loop_pool::all_turn() {
  bool all = true;
  for (const auto& one : started_) {
    if (one->owes_sign.exchange(true))
      all = false;
    else
      boost::asio::post(one->loop.context(), [&owed = one->owes_sign] { owed = false; });
  }
  return all;
}

std::size_t loop_pool::worth_using() {
  if (!how_.by_load || how_.most == 1)
    return how_.most;
  const auto now = std::chrono::steady_clock::now();
  if (now - measured_at_ >= load_interval) {
    auto used = cpu_time_of(CLOCK_THREAD_CPUTIME_ID);
    for (const auto& one : further_)
      used += cpu_time_of(one->clock);
    const std::chrono::duration<double> passed = now - std::exchange(measured_at_, now);
    worth_ = loops_for((used - std::exchange(used_, used)) / passed, how_.most);
  }
  return std::min(worth_, how_.most);
}

std::size_t loop_pool::choose() {
  const auto worth = worth_using();
  const auto running = std::span(seats_).first(std::min(worth, seats_.size()));
  const auto fewest = static_cast<std::size_t>(std::ranges::min_element(running) - running.begin());
  if (seats_[fewest] > 0 && seats_.size() < worth && start_another())
    return seats_.size() - 1;
  return fewest;
}

loop_pool::further_loop& loop_pool::start_loop(const std::string& thread_name) {
  started_.reserve(started_.size() + 1);
  auto made = std::make_unique<further_loop>();
  made->thread = std::thread([&loop = made->loop, thread_name] {
    name_this_thread(thread_name);
    loop.run();
  });
  ::pthread_getcpuclockid(made->thread.native_handle(), &made->clock);
  return *started_.emplace_back(std::move(made));
}

boost::asio::io_context& loop_pool::add_dedicated(const std::string& thread_name) {
  return start_loop(thread_name).loop.context();
}

bool loop_pool::start_another() {
  const auto number = seats_.size();
  try {
    further_.reserve(number);
    seats_.reserve(number + 1);
    further_.push_back(&start_loop("loop " + std::to_string(number + 1)));
    seats_.push_back(0);
    return true;
  } catch (const std::exception& failure) {
    how_.most = number;
    msg::log_line("request_loop_not_started")
        .with("running", number)
        .with("reason", failure.what())
        .with("advice", "requests are served by the loops that run; raise the limits of tasks and open files")
        .warn();
    return false;
  }
}

} // namespace holdfast::net
