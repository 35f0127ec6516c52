// The clock of actors and their tasks: the steady clock, which tests can move forward.
#pragma once

#include "actors/runtime/inspection/waits.hpp"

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

/// Tasks also use timers as condition variables, by cancelling them.
class timer : public boost::asio::basic_waitable_timer<clock> {
public:
  using basic_waitable_timer::basic_waitable_timer;

  template <class Token>
  auto async_wait(Token&& token) {
    if constexpr (!std::is_invocable_v<Token, boost::system::error_code>)
      note_wait("an event or a timer");
    return basic_waitable_timer::async_wait(std::forward<Token>(token));
  }
};

} // namespace holdfast::runtime
