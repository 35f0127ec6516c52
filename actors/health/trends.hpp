// What only a row of looks at a member shows: actors that stand still, fall behind or keep ending, and when the disk will be full.
// It becomes `Trends` of the member's health, which the findings judge. Pure; one thread.
#pragma once

#include "messages/actors.hpp"
#include "store/member_health.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace holdfast::node {

class trends {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Once a second. Looks are counted and not timed, so a process that was stopped as a whole finds nothing stuck.
  void look(const std::vector<msg::actor_row>& actors, std::uint64_t disk_free, time_point now,
            std::int64_t wall_ms);

  /// `total`: how often the lease on the virtual IP has expired since the actor `vip` started.
  void note_lapses(std::uint64_t total, time_point now);

  /// Only actors with a trend.
  [[nodiscard]] msg::health_trends current() const;
  /// When that actor was last seen restarted, since the Unix epoch; 0: never.
  [[nodiscard]] std::int64_t restarted_ms(const std::string& actor) const;

private:
  struct actor_trend {
    std::uint64_t messages = 0;
    std::uint64_t mailbox = 0;
    std::uint64_t restarts = 0;
    std::uint64_t looks_still = 0;
    std::uint64_t looks_growing = 0;
    std::deque<time_point> restarted; ///< in the last ten minutes
    std::int64_t restarted_ms = 0;
  };
  struct room {
    time_point at;
    std::uint64_t bytes = 0;
  };
  [[nodiscard]] std::uint64_t disk_full_in_s() const;

  std::map<std::string, actor_trend> actors_;
  std::deque<room> rooms_; ///< one a minute, of the last hour
  std::optional<std::uint64_t> lapses_counted_;
  std::deque<time_point> lapses_; ///< of the last minute
};

} // namespace holdfast::node
