// Structured lines on stderr (LOG-05): `time=2026-01-31T12:00:00.123456Z level=info event=… key=value …`, or the same keys as
// one JSON object a line, in which every value is a string. When stderr is systemd's journal, each line begins with its
// priority, such as `<4>` (sd-daemon(3)), which the journal takes off.
// Every room logs through spdlog's default logger with msg::log_line. Nobody waits for the reader of stderr
// (log_output.hpp) but who flushes that logger, or crashes: for a quarter of a second, or up to 2 s while the reader takes
// lines. Thread-safe after set_up_log().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::daemon {

/// Installs the default logger. `level` is one that parse_settings accepts. Main thread, once.
void set_up_log(std::string_view level, bool json);
/// Starts the thread for lines that stderr does not take at once. Call it when the privileges are dropped.
void start_log_thread();
/// Writes critical lines behind those that are queued. Each line consists of `key=value` pairs whose values need no quotes.
/// Async-signal-safe.
void log_in_signal_handler(std::string_view lines);
/// Lines that never reached stderr. Any thread.
[[nodiscard]] std::uint64_t lost_log_lines();

/// A line of pairs as a JSON object that begins with `time` and `level`. Any other text stands under `message`. Pure.
[[nodiscard]] std::string json_log_line(std::string_view time, std::string_view level, std::string_view line);

} // namespace holdfast::daemon
