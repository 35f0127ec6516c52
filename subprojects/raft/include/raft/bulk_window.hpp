// How many bulk bytes may be in flight between two members: about rate × round trip. That fills a long link, and keeps the
// queue short in which heartbeats and small writes wait on a narrow one. Pure; the caller supplies the time.
//
// The queue is the shortest round trip of a period minus that of the idle link. A standing queue delays every sample, while
// a late event loop or a lost packet delays only some.
// Requirements: PRE-05, C-09.
#pragma once

#include <raft/types.hpp>

namespace holdfast::raft {

class bulk_window {
public:
  static constexpr std::uint64_t least = 16U << 10U; ///< bytes; one TLS record

  struct bounds {
    std::uint64_t first = 2 * least;                ///< bytes, while the rate is unknown
    std::uint64_t most = 2 * least;                 ///< bytes
    duration queue = std::chrono::milliseconds{25}; ///< tolerated on a short, fast link
  };

  bulk_window() = default;
  explicit bulk_window(const bounds& within) : bounds_{within} {}

  /// A small message, whose response needs no disk, took this round trip. `idle`: no transfer is running.
  void probed(duration round_trip, bool idle, instant now);
  /// Bulk bytes arrived. Their `round_trip` may include a disk's time, so it can only disprove a queue. Zero: unknown.
  void delivered(std::uint64_t bytes, duration round_trip, instant now);
  /// Forgets the rate, after a timeout or a long pause.
  void restart();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Of the idle link; zero: unknown.
  [[nodiscard]] duration round_trip() const { return base_; }

private:
  struct period {
    instant began;
    std::uint64_t bytes = 0;
    duration shortest = duration::max();
    bool probed = false;
  };
  void adjust(duration elapsed, duration tolerated);

  bounds bounds_;
  std::uint64_t bytes_ = bounds_.first;
  duration base_{0};
  period period_;
  instant last_delivery_;
  double peak_rate_ = 0;          ///< bytes a microsecond
  unsigned cautious_periods_ = 0; ///< of slow growth that remain after a queue was seen
};

} // namespace holdfast::raft
