#include "actors/peer/loss_meter.hpp"

#include <algorithm>

namespace holdfast::peer {

namespace {

constexpr std::chrono::milliseconds loss_interval{900}; ///< two samples, whatever their jitter
constexpr std::chrono::seconds shortest_loss_window{10};
constexpr std::chrono::seconds longest_loss_window{30};
constexpr std::int64_t enough_segments = 60;
constexpr std::uint8_t lossy_percent = 3;
constexpr std::ptrdiff_t lossy_intervals = 4;
constexpr std::uint32_t burst_bytes = 8U << 10U; ///< in one sample
constexpr std::uint32_t burst_queue_us = 20'000;
constexpr std::chrono::seconds burst_lasts{2};

} // namespace

void loss_meter::add(const util::tcp_statistics& counted, std::chrono::steady_clock::time_point now) {
  if (intervals_.empty() || now - intervals_.back().began >= loss_interval)
    intervals_.push_back({now});
  // Large entries that fill a narrow link lose packets by design, and would do so from any other member.
  if (counted.bytes >= burst_bytes && counted.queue_us >= burst_queue_us)
    burst_ends_ = now + burst_lasts;
  if (now >= burst_ends_) {
    intervals_.back().sent += counted.sent;
    intervals_.back().delivered += counted.delivered;
    intervals_.back().lost += static_cast<std::int32_t>(counted.lost);
  }
  const auto is_dispensable = [&](const interval& oldest) {
    const bool enough = total(&interval::sent) - oldest.sent >= enough_segments;
    return now - oldest.began > (enough ? shortest_loss_window : longest_loss_window);
  };
  while (is_dispensable(intervals_.front()))
    intervals_.pop_front();
}

std::int64_t loss_meter::total(std::int64_t interval::*count) const {
  std::int64_t sum = 0;
  for (const auto& one : intervals_)
    sum += one.*count;
  return sum;
}

std::uint8_t loss_meter::percent() const {
  const auto sent = std::max<std::int64_t>(total(&interval::sent), 1);
  return static_cast<std::uint8_t>(std::clamp<std::int64_t>(100 * total(&interval::lost) / sent, 0, 100));
}

bool loss_meter::is_lossy() const {
  return percent() >= lossy_percent && std::ranges::count_if(intervals_, [](const interval& one) {
                                         return one.lost > 0 && one.delivered > 0;
                                       }) >= lossy_intervals;
}

} // namespace holdfast::peer
