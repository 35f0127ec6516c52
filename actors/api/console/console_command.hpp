// What a client of the console's stream may send (definitions/command of docs/console.schema.json). Pure; any thread.
#pragma once

#include "util/result.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

struct console_command {
  enum class verb : std::uint8_t { log_in, watch, stop, history, trace_write, trace_slow, trace_actor, inspect, why };

  verb what = verb::stop;
  std::uint64_t id = 0;
  std::string token; ///< secret
  std::vector<std::string> members;
  std::vector<std::string> kinds;
  std::chrono::milliseconds every{1000};
  std::uint64_t top = 0; ///< 0: all
  std::string sort;
  std::int64_t since_ms = 0;
  std::int64_t until_ms = INT64_MAX;
  std::uint64_t last = 200;
  std::uint64_t write = 0;
  std::string actor;
  std::string filter;
  std::uint64_t count = 200;
  std::uint64_t per_second = 100;
  std::chrono::milliseconds span{15'000};
  std::uint64_t of = 0; ///< 0: everything

  [[nodiscard]] bool traces() const { return what >= verb::trace_write; }
  [[nodiscard]] bool wants(std::string_view kind) const;
  /// The member with this ConsensusID and name is among those that it is meant for.
  [[nodiscard]] bool means(std::string_view member_id, std::string_view name) const;
};

struct console_refusal {
  std::uint64_t id = 0;
  std::string why;
};

/// Keys and kinds that are not known here are skipped, for the client may know a later member. Numbers beyond their bounds are refused.
[[nodiscard]] msg::result<console_command, console_refusal> parse_console_command(std::string_view text);

} // namespace holdfast::api
