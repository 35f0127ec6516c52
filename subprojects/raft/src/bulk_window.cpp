#include <raft/bulk_window.hpp>

#include <algorithm>

namespace holdfast::raft {
namespace {
constexpr duration shortest_period = std::chrono::milliseconds{100};
constexpr duration rate_memory = std::chrono::seconds{10};
constexpr duration disk_allowance = std::chrono::milliseconds{200};
constexpr unsigned periods_of_caution = 8;
} // namespace

void bulk_window::probed(duration round_trip, bool idle, instant now) {
  if (base_ == duration{0} || round_trip < base_)
    base_ = std::max(round_trip, duration{1});
  if (!idle) {
    period_.shortest = std::min(period_.shortest, round_trip);
    period_.probed = true;
    return;
  }
  base_ += std::min(round_trip - base_, base_ + bounds_.queue) / 4; // the route may have changed
  period_ = {.began = now};
  if (now - last_delivery_ > rate_memory)
    restart();
}

void bulk_window::delivered(std::uint64_t bytes, duration round_trip, instant now) {
  last_delivery_ = now;
  period_.bytes += bytes;
  if (base_ == duration{0})
    base_ = round_trip;
  if (round_trip > duration{0})
    period_.shortest = std::min(period_.shortest, round_trip);
  if (cautious_periods_ == 0) // a short, fast link need not wait for the period's end
    bytes_ = std::max(bytes_, period_.bytes / 4);
  const duration tolerated = std::max(bounds_.queue, base_ / 4);
  if (const duration elapsed = now - period_.began; elapsed >= std::max(shortest_period, base_ + tolerated)) {
    if (period_.bytes > 0 && period_.shortest != duration::max())
      adjust(elapsed, tolerated);
    period_ = {.began = now};
  }
  bytes_ = std::max(least, std::min(bytes_, bounds_.most));
}

void bulk_window::adjust(duration elapsed, duration tolerated) {
  const double rate = static_cast<double>(period_.bytes) / static_cast<double>(elapsed.count());
  peak_rate_ = std::max(peak_rate_, rate);
  const duration queue = period_.shortest - base_;
  if (queue < tolerated / 2) {
    bytes_ += std::min(bytes_, period_.bytes) / (cautious_periods_ == 0 ? 1 : 4);
    cautious_periods_ -= std::min(cautious_periods_, 1U);
  } else if (queue > tolerated && period_.probed) {
    cautious_periods_ = periods_of_caution;
    if (bytes_ == least && rate < peak_rate_ / 8) {
      // Shrinking cost the rate and left the delay, which therefore has another cause: a new route or a starved host.
      base_ = period_.shortest;
      peak_rate_ = 0;
      cautious_periods_ = 0;
    }
    // Only the excess queue is taken off: the rest of the window may be waiting for the peer's disk.
    const auto bytes_in = [rate](duration time) {
      return static_cast<std::uint64_t>(rate * static_cast<double>(time.count()));
    };
    const std::uint64_t fitting =
        std::clamp(bytes_ - std::min(bytes_, bytes_in(queue - tolerated / 2)), bytes_in(base_ + tolerated),
                   bytes_in(base_ + tolerated + disk_allowance));
    bytes_ = std::clamp(fitting, bytes_ / 2, bytes_ - bytes_ / 8);
  }
}

void bulk_window::restart() {
  bytes_ = std::min(bytes_, bounds_.first);
  cautious_periods_ = 0;
}

} // namespace holdfast::raft
