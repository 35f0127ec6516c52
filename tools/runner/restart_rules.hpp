// When a service is restarted, and when it counts as failing. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>

namespace holdfast::cli {

class restart_rules {
public:
  using time = std::chrono::nanoseconds;

  explicit restart_rules(time start_timeout) : start_timeout_(start_timeout) {}

  /// The service has become wanted here, or has other files. Exits do not count for one start_timeout.
  void begin_start(time now) {
    starting_until_ = now + start_timeout_;
    next_start_ = std::min(next_start_, now);
    pause_ = shortest_pause;
  }

  void exited(time now) {
    if (now >= starting_until_) {
      std::erase_if(exits_, [now](time one) { return now - one >= window; });
      exits_.push_back(now);
      if (exits_.size() >= 3)
        fail(now);
    }
    next_start_ = now + (failing_ ? pause_when_failing : pause_);
    pause_ = std::min<time>(2 * pause_, longest_pause);
  }

  /// A failure lasts until there is evidence against it. If it expired, the role would keep visiting members where it recurs.
  void fail(time now) {
    if (!failing_) {
      const bool relapse = failed_at_.count() != 0 && now - failed_at_ < relapse_window;
      backoff_ = relapse ? std::min(2 * backoff_, most_backoff) : 1;
    }
    failing_ = true;
    failed_at_ = now;
  }

  /// The program has passed its checks for that long.
  void healthy(time uptime) {
    if (uptime >= stable_time)
      pause_ = shortest_pause;
    failing_ = failing_ && uptime < stable_time * backoff_;
  }

  /// A passive member cannot try its program. One run of it on another member has lasted that long.
  void runs_elsewhere(time uptime) {
    failing_ = failing_ && uptime < std::max<time>(window, start_timeout_ + 2 * stable_time) * backoff_;
  }

  [[nodiscard]] bool failing() const { return failing_; }
  [[nodiscard]] bool may_start(time now) const { return now >= next_start_; }

  static constexpr std::chrono::seconds stable_time{10};

private:
  static constexpr std::chrono::minutes window{1};
  static constexpr std::chrono::hours relapse_window{1};
  static constexpr time shortest_pause = std::chrono::milliseconds(100);
  static constexpr time longest_pause = std::chrono::seconds(1);
  static constexpr time pause_when_failing = std::chrono::seconds(2);
  static constexpr int most_backoff = 32;

  time start_timeout_;
  time starting_until_{0};
  std::deque<time> exits_;
  bool failing_ = false;
  time failed_at_{0};
  int backoff_ = 1; ///< multiplies the time that a recovery must last
  time pause_ = shortest_pause;
  time next_start_{0};
};

} // namespace holdfast::cli
