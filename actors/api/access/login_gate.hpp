// Stands in front of the password check. It refuses sources that sent wrong passwords a moment ago, lets the
// others wait for their turn, and limits the log lines about refusals. Event loop only.
#pragma once

#include "net/log_limiter.hpp"
#include "objects/access/auth_throttle.hpp"
#include "objects/access/login_line.hpp"
#include "util/limit_values.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>

namespace holdfast::api {

/// Where a password comes from: `client` is "ip:port".
struct login_source {
  std::string client;
  std::string user;
};

class login_gate {
public:
  /// `now_ms`: wall clock. `at_once`: how many passwords are checked at the same time.
  login_gate(std::function<std::int64_t()> now_ms, std::size_t at_once);

  /// Held while a password is checked; letting go wakes the next in line.
  using turn_ptr = std::shared_ptr<void>;
  /// Waits for a turn. Throws api_error 429 when the source has just sent wrong passwords, or when the line
  /// is full. The error comes after a delay, so that a client gains nothing by asking again at once.
  boost::asio::awaitable<turn_ptr> turn(login_source from);
  /// Notes a wrong password and writes the log line. Returns when the answer may be sent.
  boost::asio::awaitable<void> failed(login_source from);
  void succeeded(const login_source& from);

private:
  [[nodiscard]] std::string counted_as(const login_source& from) const;
  void log_refusal(const login_source& from, unsigned count);
  boost::asio::awaitable<void> wait_in_line(const login_source& from);
  boost::asio::awaitable<void> refuse_closed(const login_source& from) const;
  void end_turn();

  std::function<std::int64_t()> now_ms_;
  std::size_t free_;
  login_line line_{msg::limit_of::logins_waiting};
  auth_throttle throttle_;
  std::unordered_set<std::string> known_; ///< users who have logged in here
  net::log_limiter quiet_;
};

} // namespace holdfast::api
