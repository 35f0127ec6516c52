// Limits the content that is on its way to one member, over all copies together. Pure: times are handed in.
//
// A receive window applies to one connection, and only after its first bytes, so several copies can still fill a narrow link.
// Here each piece is preceded by a probe on the consensus link, whose echo confirms the piece. The window is what was confirmed
// lately. Hence the windows of all receivers together fill the sender's link for no longer than `tolerated_queue`.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>

namespace holdfast::transfer {

class send_window {
public:
  using instant = std::chrono::steady_clock::time_point;
  using duration = instant::duration;

  static constexpr std::uint64_t least = 4U << 10U; ///< bytes
  static constexpr std::chrono::milliseconds tolerated_queue{50};
  /// A probe is lost when its link is replaced.
  static constexpr std::chrono::seconds confirm_within{1};

  /// How many of `wanted` bytes may be sent now; they count as sent. `idle`: nothing has been sent to any member for a while,
  /// so the probe measures the link without a queue.
  [[nodiscard]] std::uint64_t grant(std::uint64_t wanted, bool idle, instant now);
  /// The echo of the probe of that time. False: it belongs to no piece.
  bool confirm(instant sent, instant now);
  /// For how long every echo has been late. The cause is a narrow link, or a route that has become longer.
  [[nodiscard]] duration late_for() const { return late_for_; }

private:
  struct piece {
    instant at; ///< when it was sent, or confirmed
    std::uint64_t bytes = 0;
    bool idle = false;
  };
  [[nodiscard]] duration horizon() const { return 2 * idle_round_trip_ + tolerated_queue; }

  std::deque<piece> unconfirmed_;
  std::deque<piece> confirmed_; ///< within the horizon
  std::uint64_t unconfirmed_bytes_ = 0;
  std::uint64_t confirmed_bytes_ = 0;
  duration idle_round_trip_{};
  duration late_for_{};
  instant echo_at_; ///< the last late one
  bool used_ = false;
};

} // namespace holdfast::transfer
