// The lines of the console's stream, from the replies of the health monitor
// (docs/console.schema.json). Pure; any thread.
#pragma once

#include "actors/runtime/message_recorder.hpp"
#include "messages/actors.hpp"
#include "messages/console.hpp"

#include <chrono>
#include <deque>
#include <map>

namespace holdfast::protocol {

/// A line of the stream without the keys that all lines have.
struct console_line {
  std::string_view kind; ///< a literal
  std::string json;      ///< an object
};

[[nodiscard]] msg::clock_difference clock_against_leader(const msg::member_health& health);
/// node, actor, link, vip and file. None without a sample. Unless `top` is 0, only that many actors are listed:
/// those with the largest number under the key `sort`.
[[nodiscard]] std::vector<console_line> sample_lines(const msg::health_answer& answer, std::size_t top,
                                                     std::string_view sort);
/// history, finding and journal.
[[nodiscard]] std::vector<console_line> event_lines(const msg::health_answer& answer);
/// In the order of msg::health_history::columns.
[[nodiscard]] std::array<double, 11> history_row(const msg::member_health& health,
                                                 const msg::member_counters& before,
                                                 const msg::member_counters& now);

} // namespace holdfast::protocol
