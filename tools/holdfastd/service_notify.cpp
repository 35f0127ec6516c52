#include "tools/holdfastd/service_notify.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace holdfast::daemon {

namespace {

std::string_view service_variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

/// False only when the socket is full. Any other loss is nothing to act on: there is nobody to tell.
bool send_notification(std::string_view text, int flags = MSG_DONTWAIT) {
  const auto name = service_variable("NOTIFY_SOCKET");
  sockaddr_un to{};
  if (!(name.starts_with('/') || name.starts_with('@')) || name.size() >= sizeof to.sun_path)
    return true;
  to.sun_family = AF_UNIX;
  name.copy(to.sun_path, name.size());
  if (name.starts_with('@'))
    to.sun_path[0] = '\0';
  const int from = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (from < 0)
    return true;
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const auto sent = TEMP_FAILURE_RETRY(::sendto(from, text.data(), text.size(), flags | MSG_NOSIGNAL,
                                                reinterpret_cast<const sockaddr*>(&to), length));
  const bool full = sent < 0 && errno == EAGAIN;
  ::close(from);
  return !full;
}

} // namespace

bool somebody_is_notified() {
  return !service_variable("NOTIFY_SOCKET").empty();
}

void notify_ready() {
  send_notification("READY=1", 0);
}

void notify_stopping() {
  send_notification("STOPPING=1");
}

bool notify_status(std::string_view text) {
  return send_notification("STATUS=" + std::string(text));
}

bool notify_watchdog() {
  return send_notification("WATCHDOG=1");
}

std::optional<std::chrono::microseconds> watchdog_interval() {
  const auto meant = service_variable("WATCHDOG_PID"); // children inherit the variables
  if (!meant.empty() && meant != std::to_string(::getpid()))
    return std::nullopt;
  const auto text = service_variable("WATCHDOG_USEC");
  std::int64_t us = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), us);
  if (read.ptr != text.data() + text.size() || us <= 0)
    return std::nullopt;
  return std::chrono::microseconds(us);
}

} // namespace holdfast::daemon
