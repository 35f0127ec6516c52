// Estimates the packet loss towards one member from the retransmissions of its connections. Pure.
#pragma once

#include "util/tcp_statistics.hpp"

#include <chrono>
#include <cstdint>
#include <deque>

namespace holdfast::peer {

class loss_meter {
public:
  /// `counted`: since the previous sample of that connection.
  void add(const util::tcp_statistics& counted, std::chrono::steady_clock::time_point now);

  /// Over the last 10 s, or up to 30 s on a link with little traffic.
  [[nodiscard]] std::uint8_t percent() const;
  /// An interruption does not make a link lossy: in several seconds, some packets must be lost and others delivered.
  [[nodiscard]] bool is_lossy() const;

private:
  struct interval {
    std::chrono::steady_clock::time_point began;
    std::int64_t sent = 0;
    std::int64_t delivered = 0;
    std::int64_t lost = 0; ///< negative if earlier retransmissions have proved needless
  };
  [[nodiscard]] std::int64_t total(std::int64_t interval::*count) const;

  std::deque<interval> intervals_; ///< of about a second each
  std::chrono::steady_clock::time_point burst_ends_;
};

} // namespace holdfast::peer
