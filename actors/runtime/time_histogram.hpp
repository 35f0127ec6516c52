// Counts spans of time in buckets, four for each doubling, from a microsecond to a minute. Percentiles are taken from the
// difference of two snapshots, so that each reader has a window of its own.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace holdfast::runtime {

class time_histogram {
public:
  static constexpr std::size_t buckets = 100;
  /// The counts wrap around; their differences stay right.
  using snapshot = std::array<std::uint32_t, buckets>;

  /// One thread at a time.
  void add(std::uint64_t us) {
    auto& count = counts_[bucket_of(us)];
    count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }

  /// Any thread.
  [[nodiscard]] snapshot take() const {
    snapshot out{};
    for (std::size_t at = 0; at < buckets; ++at)
      out[at] = counts_[at].load(std::memory_order_relaxed);
    return out;
  }

  [[nodiscard]] static std::uint64_t count_between(const snapshot& before, const snapshot& after) {
    std::uint64_t sum = 0;
    for (std::size_t at = 0; at < buckets; ++at)
      sum += after[at] - before[at];
    return sum;
  }

  /// Microseconds that `percent` of the spans between two snapshots did not exceed, at most a quarter too many. 0: there were none.
  [[nodiscard]] static std::uint64_t percentile(const snapshot& before, const snapshot& after,
                                                unsigned percent) {
    const auto wanted = (count_between(before, after) * percent + 99) / 100;
    std::uint64_t seen = 0;
    for (std::size_t at = 0; at < buckets && wanted > 0; ++at) {
      seen += after[at] - before[at];
      if (seen >= wanted)
        return largest_in(at);
    }
    return 0;
  }

  static std::uint64_t largest_in(std::size_t bucket) {
    return bucket < 4 ? bucket : ((std::uint64_t{bucket % 4} + 5) << (bucket / 4 - 1)) - 1;
  }

private:
  /// The two bits below the highest one choose among the four buckets of a doubling.
  static std::size_t bucket_of(std::uint64_t us) {
    if (us < 4)
      return us;
    const std::size_t shift = std::bit_width(us) - 3;
    const std::size_t bucket = shift * 4 + (us >> shift);
    return bucket < buckets ? bucket : buckets - 1;
  }

  std::array<std::atomic<std::uint32_t>, buckets> counts_{};
};

} // namespace holdfast::runtime
