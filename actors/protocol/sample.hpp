// The counters of a member at one moment, and the lines of the console's stream that two such moments give
// (docs/console.schema.json). Pure; any thread.
#pragma once

#include "actors/runtime/message_recorder.hpp"
#include "messages/actors.hpp"
#include "messages/console.hpp"

#include <rapidjson/document.h>

#include <chrono>
#include <deque>
#include <map>

namespace holdfast::node {

struct actor_counters {
  msg::actor_row row;
  runtime::time_histogram::snapshot times{};
  std::map<std::string, std::uint64_t> words;
  std::string now; ///< the word that it handles; empty: none
  std::int64_t now_ns = 0;
  std::int64_t waits_ns = 0;
  std::int64_t restarted_ms = 0;
};

struct member_counters {
  std::chrono::steady_clock::time_point at;
  std::chrono::nanoseconds cpu{0};
  std::uint64_t applied = 0;
  std::uint64_t reads = 0;
  runtime::time_histogram::snapshot write_times{};
  std::uint64_t connections = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t uptime_s = 0;
  std::int64_t active_since_ms = 0;
  std::vector<actor_counters> actors;
};

struct clock_difference {
  std::int64_t offset_us = 0; ///< this member's wall clock minus the leader's
  std::int64_t error_us = -1; ///< negative: not measured
};
/// `health` is what system/consensus/health answers, here and below.
[[nodiscard]] clock_difference clock_against_leader(const rapidjson::Value& health);

/// node, actor, link, vip and file.
[[nodiscard]] std::vector<msg::console_line>
sample_lines(const rapidjson::Value& health, const member_counters& before, const member_counters& now);

/// A sample every 5 s for half an hour; numbers alone.
class sample_history {
public:
  static constexpr std::chrono::seconds every{5};

  /// Keeps it when its time has come.
  void offer(const rapidjson::Value& health, const member_counters& now, std::int64_t wall_ms);
  [[nodiscard]] msg::console_line line() const;

private:
  std::optional<member_counters> last_;
  std::chrono::steady_clock::time_point due_;
  std::int64_t last_ms_ = 0;
  std::deque<std::array<double, 11>> kept_;
};

} // namespace holdfast::node
