// Readiness and watchdog of systemd, when it is there; otherwise every call does nothing. Each notification is one datagram
// of `NAME=value` to the Unix socket that NOTIFY_SOCKET names, by a path or by `@` and an abstract name (sd_notify(3)).
// Any thread. Requirements: C-31.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace holdfast::daemon {

/// False: the calls below go nowhere.
[[nodiscard]] bool somebody_is_notified();
/// The one call that waits for room in the socket, since the start fails without it. Not for an event loop.
void notify_ready();
void notify_stopping();
/// One line for `systemctl status`. False: the socket is full, so call again.
[[nodiscard]] bool notify_status(std::string_view text);
/// To be called at least every watchdog_interval() / 2 by the loop that proves the node alive. False as above.
[[nodiscard]] bool notify_watchdog();
/// What the unit asks of this process (WatchdogSec), if anything.
[[nodiscard]] std::optional<std::chrono::microseconds> watchdog_interval();

} // namespace holdfast::daemon
