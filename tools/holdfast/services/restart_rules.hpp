// When a service is restarted, and when it counts as failing. Pure.
#pragma once

#include <chrono>
#include <deque>

namespace holdfast::cli {

class restart_rules {
public:
  using time = std::chrono::nanoseconds;

  void exited(time now) {
    std::erase_if(exits_, [now](time one) { return now - one >= window; });
    exits_.push_back(now);
    if (exits_.size() >= 3)
      failing_until_ = now + window;
    next_start_ = now + (failing(now) ? std::chrono::milliseconds(2000) : std::chrono::milliseconds(100));
  }
  void failed_checks(time now) { failing_until_ = now + window; }
  /// The program runs, and has passed its last check.
  void healthy(time uptime) {
    if (uptime >= std::chrono::seconds(10))
      failing_until_ = {};
  }

  /// A passive member cannot try its program, so a failure also ends after a minute.
  [[nodiscard]] bool failing(time now) const { return now < failing_until_; }
  [[nodiscard]] bool may_start(time now) const { return now >= next_start_; }

private:
  static constexpr std::chrono::minutes window{1};
  std::deque<time> exits_;
  time failing_until_{0};
  time next_start_{0};
};

} // namespace holdfast::cli
