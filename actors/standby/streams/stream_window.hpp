// What was sent to one consumer and not acknowledged yet, and how long it has been behind. Pure: the caller tells the time.
// Requirements: SYN-15.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace holdfast::standby {

class stream_window {
public:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr std::size_t most_frames = 32;

  /// Entries up to `last` went out, `bytes` in all.
  void sent(std::uint64_t last, std::uint64_t bytes);
  /// The log has entries up to `last` for this consumer.
  void grew(std::uint64_t last, instant now);
  /// The consumer has everything up to here on its disk.
  void acked(std::uint64_t last);
  /// Nothing is on its way any more: a base comes, or the connection ended.
  void forget_sent();

  /// Whether so many more bytes may go out. A single frame always may, however large it is.
  [[nodiscard]] bool takes(std::uint64_t bytes) const;
  /// Whether the consumer's acks allow another frame: one may be on its way at first, and one more for each that was
  /// acknowledged, up to `most_frames`. So a consumer that takes nothing costs one read of the log.
  [[nodiscard]] bool has_credit() const { return sent_.size() < credit_; }
  /// Whether it has acknowledged any frame.
  [[nodiscard]] bool has_answered() const { return credit_ > 1; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Age of the oldest entry that the consumer does not have.
  [[nodiscard]] std::chrono::milliseconds lag(instant now) const;

private:
  struct part {
    std::uint64_t last = 0;
    std::uint64_t bytes = 0;
  };
  struct mark {
    std::uint64_t last = 0;
    instant at{}; ///< of the oldest entry in it
  };
  std::deque<part> sent_;
  std::uint64_t bytes_ = 0;
  std::size_t credit_ = 1; ///< frames
  std::deque<mark> marks_;
};

} // namespace holdfast::standby
