// The audit lines of one category that wait for the log, with its limits on rate and memory. Pure.
#pragma once

#include "actors/audit/rules.hpp"

#include <chrono>
#include <deque>
#include <map>

namespace holdfast::audit {

using steady_time = std::chrono::steady_clock::time_point;
using wall_time = std::chrono::system_clock::time_point;

/// In lines, for each principal. A line counts once for every 256 bytes that it begins.
struct rate_limit {
  std::int64_t per_second = 1;
  std::int64_t burst = 1;
  std::int64_t shares = 4; ///< all principals together get this many times as much
};

struct queued_line {
  std::string text;
  wall_time time;
  bool reports_drops = false;
};

class line_queue {
public:
  static constexpr std::size_t most_bytes = std::size_t{4} << 20;
  static constexpr std::chrono::seconds report_interval{10};

  line_queue(category group, rate_limit limit) : group_(group), limit_(limit) {}

  /// Queues the line, or counts it as dropped. False if the reader need not be woken.
  bool push(const entry& from, const change& what, steady_time now, wall_time time);
  /// A report of dropped lines if one is due, or else the next line. The first report follows a second after the first drop.
  [[nodiscard]] std::optional<queued_line> pop(steady_time now, wall_time time);
  /// Returns a line that the log has refused.
  void put_back(queued_line line);
  /// Counts all queued lines as dropped.
  void drop_all();
  /// Makes the report due, because the daemon exits.
  void report_now() { report_at_ = {}; }
  [[nodiscard]] bool idle() const { return lines_.empty() && unreported_ == 0; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

private:
  category group_;
  rate_limit limit_;
  // Token buckets, each as the time at which it will be full again.
  steady_time all_full_at_{};
  std::map<std::string, steady_time> full_at_; ///< by principal
  std::deque<queued_line> lines_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t unreported_ = 0;
  wall_time first_drop_{};
  wall_time last_drop_{};
  steady_time report_at_{};
};

} // namespace holdfast::audit
