// After the process has stalled, renewals that arrived in time are still in their sockets. Lifetimes that ended during
// the stall therefore expire a moment later. Pure.
#pragma once

#include <chrono>
#include <utility>

namespace holdfast::serving {

class expiry_horizon {
public:
  using time = std::chrono::steady_clock::time_point;

  /// The latest deadline that may expire now. Call it at least twice a second; a longer gap counts as a stall.
  [[nodiscard]] time advance(time now) {
    using namespace std::chrono_literals;
    if (const auto before = std::exchange(last_call_, now); now - before > 750ms) {
      stall_began_ = before;
      grace_ends_ = now + 250ms;
    }
    return now < grace_ends_ ? stall_began_ : now;
  }

private:
  time last_call_;
  time stall_began_;
  time grace_ends_;
};

} // namespace holdfast::serving
