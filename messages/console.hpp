// What the actor `health` tells the API for the console's stream (docs/console.schema.json), and what the API tells it of itself.
// A reader keeps its own place in findings and journal and asks for what came since: one that is slow costs the actor nothing.
// Requirements: LOG-05.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// A line of the stream without the keys that all lines have.
struct console_line {
  std::string_view kind; ///< a literal
  std::string json;      ///< an object
};

/// The parts that are set are answered, in this order.
struct health_query {
  bool history = false;           ///< the numbers of the last half hour
  std::size_t past_entries = 0;   ///< so many of the journal's last entries, from its files
  std::int64_t past_since_ms = 0; ///< … and none from before this time
  /// Findings that changed since an answer with this place; 0: those that stand.
  std::optional<std::uint64_t> findings_after;
  std::optional<std::uint64_t>
      journal_after;   ///< entries since an answer with this place, as far as memory has them
  bool sample = false; ///< node, actors, links, address and files, at most 200 ms old
};

struct standing_finding {
  std::string_view rule; ///< a literal
  std::string severity;
};

struct health_answer {
  std::vector<console_line> lines;
  std::vector<console_line> sample;
  std::uint64_t findings_place = 0;
  std::uint64_t journal_place = 0;
  std::vector<standing_finding> standing;
  std::string trends = "{}";        ///< JSON: `Trends` of system/consensus/health
  std::int64_t clock_offset_us = 0; ///< this member's wall clock minus the leader's
  std::int64_t clock_error_us = -1; ///< negative: not measured
};
using health_answer_ptr = std::shared_ptr<const health_answer>;

struct api_report {
  std::string
      health; ///< JSON, as at system/consensus/health; empty: the API or the actor `cluster` is not there
  std::string standby; ///< JSON, as at system/standby; empty on a node that is in no pair
  std::uint64_t reads = 0;
  std::array<std::uint32_t, 100> write_times{}; ///< a snapshot of runtime::time_histogram
  std::uint64_t connections = 0;
  std::uint64_t resident_bytes = 0;
};

} // namespace holdfast::msg
