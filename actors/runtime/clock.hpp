// The clock of actors and their tasks: the steady clock, which tests can move forward.
#pragma once

#include <boost/asio/basic_waitable_timer.hpp>

#include <atomic>
#include <chrono>

namespace holdfast::runtime {

struct clock : std::chrono::steady_clock {
  [[nodiscard]] static time_point now() {
    return steady_clock::now() + duration(skipped.load(std::memory_order_relaxed));
  }

  /// For tests; affects the whole process. Timers of `loop` that are then due expire when it next runs.
  static void advance(const boost::asio::any_io_executor& loop, duration span);

private:
  static inline std::atomic<rep> skipped{0};
};

using timer = boost::asio::basic_waitable_timer<clock>;

} // namespace holdfast::runtime
