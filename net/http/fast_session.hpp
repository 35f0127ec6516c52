// The fast path of a server (architecture §2): a client that sends one small request after the other is answered with few
// checks repeated, and on any event loop. Whatever the fast path does not take is left unread, and the connection goes on at the
// server's own loop as if nothing had happened. So limits, time-outs and log-ins stay the matter of one thread.
#pragma once

#include "net/http/http_exchange.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace holdfast::net {

/// A stretch of requests of one connection. It is made and destroyed on the server's loop.
class fast_session {
public:
  virtual ~fast_session() = default;
  /// The loop that answers.
  [[nodiscard]] virtual boost::asio::any_io_executor executor() const = 0;
  /// The session ends after so many requests, or after a second.
  [[nodiscard]] virtual std::size_t most_requests() const = 0;
  /// The answer to a request of HTTP/1.1 that has come whole. Of the exchange only head() and executor() may be
  /// used. Nothing: nothing was done, and the server's handler gets the same request. Called on executor(); never throws.
  virtual boost::asio::awaitable<std::optional<http_response>>
  answer(const std::shared_ptr<http_exchange>& exchange, std::string_view body) = 0;
};

/// Asked on the server's loop, with the head of a request that was just answered. `steady`: a session of this connection has
/// just run to its end. Null: the next requests go to the server's handler.
using fast_session_maker = std::function<std::unique_ptr<fast_session>(const http_head& last, bool steady)>;

} // namespace holdfast::net
