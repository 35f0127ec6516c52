// Structured lines on stderr (LOG-05): `time=2026-01-31T12:00:00.123456Z level=info event=… key=value …`, or the same keys as
// one JSON object a line, in which every value is a string. When stderr is systemd's journal, each line begins with its
// priority, such as `<4>` (sd-daemon(3)), which the journal takes off.
// Every room logs through spdlog's default logger with msg::log_line. Thread-safe after set_up_log().
#pragma once

#include <string>
#include <string_view>

namespace holdfast::daemon {

/// Installs the default logger. `level` is one that parse_settings accepts. Main thread, once.
void set_up_log(std::string_view level, bool json);

/// A line of pairs as a JSON object that begins with `time` and `level`. Any other text stands under `message`. Pure.
[[nodiscard]] std::string json_log_line(std::string_view time, std::string_view level, std::string_view line);

} // namespace holdfast::daemon
