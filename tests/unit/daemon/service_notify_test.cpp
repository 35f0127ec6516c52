// What the daemon tells its service manager, over a real socket.
#include "tools/holdfastd/service_notify.hpp"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <string>

namespace holdfast::daemon {

TEST_CASE("C-31 a service manager that does not read holds nobody up, and hears more once it reads") {
  const auto name = "@holdfast-notify-" + std::to_string(::getpid());
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  name.copy(at.sun_path + 1, name.size() - 1, 1);
  const int manager = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
  REQUIRE(::bind(manager, reinterpret_cast<const sockaddr*>(&at),
                 static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size())) == 0);
  ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
  const auto next = [manager] {
    char text[64];
    const auto size = ::recv(manager, text, sizeof text, 0);
    return size > 0 ? std::string(text, static_cast<std::size_t>(size)) : std::string();
  };
  notify_ready();
  CHECK(next() == "READY=1");
  while (notify_watchdog()) {
  }
  CHECK_FALSE(notify_status("lost"));
  notify_stopping();
  while (next() == "WATCHDOG=1") {
  }
  CHECK(notify_status("active"));
  CHECK(next() == "STATUS=active");
  ::close(manager);
  CHECK(notify_watchdog()); // nobody is there: another try would not help
  ::unsetenv("NOTIFY_SOCKET");
}

TEST_CASE("C-31 the watchdog is that of this process, and its time is a number") {
  ::setenv("WATCHDOG_USEC", "2000", 1);
  ::setenv("WATCHDOG_PID", std::to_string(::getpid() + 1).c_str(), 1);
  CHECK_FALSE(watchdog_interval().has_value());
  ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
  CHECK(watchdog_interval().value_or(std::chrono::microseconds{}).count() == 2000);
  ::unsetenv("WATCHDOG_PID");
  for (const char* wrong : {"", "0", "-5", "2s", "18446744073709551615"}) {
    ::setenv("WATCHDOG_USEC", wrong, 1);
    CHECK_FALSE(watchdog_interval().has_value());
  }
  ::unsetenv("WATCHDOG_USEC");
}

} // namespace holdfast::daemon
