// Counts spans of time for a histogram of Prometheus. The bounds are fixed, because dashboards and alerts name them; the
// counts only grow.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace holdfast::runtime {

class latency_buckets {
public:
  /// The largest span of each bucket. One more bucket takes all longer ones.
  static constexpr std::array<std::uint64_t, 12> bounds_us = {
      500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 5'000'000};

  struct snapshot {
    std::array<std::uint64_t, bounds_us.size() + 1> counts{}; ///< of each bucket alone
    std::uint64_t sum_us = 0;
  };

  /// Any thread.
  void add(std::chrono::steady_clock::duration span) {
    const auto us = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(span).count());
    const auto at = std::lower_bound(bounds_us.begin(), bounds_us.end(), us) - bounds_us.begin();
    counts_[static_cast<std::size_t>(at)].fetch_add(1, std::memory_order_relaxed);
    sum_us_.fetch_add(us, std::memory_order_relaxed);
  }

  /// Any thread.
  [[nodiscard]] snapshot take() const {
    snapshot out;
    for (std::size_t at = 0; at < counts_.size(); ++at)
      out.counts[at] = counts_[at].load(std::memory_order_relaxed);
    out.sum_us = sum_us_.load(std::memory_order_relaxed);
    return out;
  }

private:
  std::array<std::atomic<std::uint64_t>, bounds_us.size() + 1> counts_{};
  std::atomic<std::uint64_t> sum_us_{0};
};

} // namespace holdfast::runtime
