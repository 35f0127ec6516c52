// Notices that the calling process did not run for a while, as during a VM snapshot or in a frozen cgroup. Pure.
#pragma once

#include "actors/vip/guard/guard_rules.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace holdfast::vip {

/// The time between two runs of a process. The pause lies within it.
struct pause_span {
  mono_ns from = 0;
  mono_ns until = 0;

  [[nodiscard]] mono_ns length() const { return until - from; }
};

/// A shorter pause is reported only if it had consequences, because busy hosts have many.
inline constexpr mono_ns notable_pause = 300 * mono_ms;

class pause_detector {
public:
  /// A timer that fires this late indicates a pause.
  static constexpr mono_ns tolerance = 50 * mono_ms;

  /// The process runs now, and meant to sleep at most `sleep` since the previous call.
  std::optional<pause_span> observe(mono_ns now, mono_ns sleep) {
    const pause_span gap{std::exchange(last_run_, now), now};
    if (gap.from == 0 || gap.length() - sleep < tolerance)
      return std::nullopt;
    std::shift_right(recent_.begin(), recent_.end(), 1);
    recent_.front() = gap;
    return gap;
  }

  [[nodiscard]] const pause_span& last() const { return recent_.front(); }

  /// How long this process was paused together with another; 0 if it was not.
  [[nodiscard]] mono_ns overlap(const pause_span& other) const {
    mono_ns longest = 0;
    for (const auto& own : recent_)
      longest = std::max(longest, std::min(own.until, other.until) - std::max(own.from, other.from));
    return longest < tolerance ? 0 : longest;
  }

  /// Whether a notable pause contains this moment, or ended too shortly before it to catch up.
  [[nodiscard]] bool explains(mono_ns moment) const {
    return std::ranges::any_of(recent_, [moment](const pause_span& own) {
      return own.length() >= notable_pause && moment >= own.from && moment <= own.until + notable_pause;
    });
  }

private:
  mono_ns last_run_ = 0;
  std::array<pause_span, 4> recent_{}; ///< newest first
};

} // namespace holdfast::vip
