// Spreads batches evenly over the time that one takes. A call then waits for a small part of a long round trip, and
// batches stay large where the round trip is short. Pure.
#pragma once

#include <algorithm>
#include <chrono>

namespace holdfast::etcd {

class batch_pacer {
public:
  using time = std::chrono::steady_clock::time_point;

  /// `unpaced` batches may be in flight without any pause between them.
  explicit batch_pacer(int unpaced) : unpaced_(unpaced) {}

  /// When the next may begin, unless one ends before.
  [[nodiscard]] time ready_at() const {
    constexpr int most_in_flight = 12;
    constexpr time::duration least_pause = std::chrono::milliseconds(2);
    if (in_flight_ >= most_in_flight)
      return time::max();
    return in_flight_ < unpaced_ ? time() : last_began_ + std::max(latency_ / most_in_flight, least_pause);
  }
  void begin(time now) {
    ++in_flight_;
    last_began_ = now;
  }
  void end(time::duration took) {
    --in_flight_;
    latency_ += (took - latency_) / 4;
  }

private:
  int unpaced_;
  int in_flight_ = 0;
  time last_began_;
  time::duration latency_{0};
};

} // namespace holdfast::etcd
