// A websocket that carries frames of the log's stream (store/stream_frame.hpp), one binary message each. Either side. Sends
// wait until the other side takes them, so a slow consumer holds one message in memory and no more. Event loop only; one
// coroutine reads and one writes.
#pragma once

#include "net/http/http_exchange.hpp"
#include "store/stream_frame.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

class stream_socket {
public:
  virtual ~stream_socket() = default;
  /// The next frame. Nothing: the other side is gone, was silent too long, or sent what is no frame.
  virtual boost::asio::awaitable<std::optional<msg::stream_frame>> receive() = 0;
  /// False: the other side is gone, or did not take it in time.
  virtual boost::asio::awaitable<bool> send(msg::stream_frame frame) = 0;
  /// Both directions end; receive() and send() return soon. Safe to repeat.
  virtual void close(std::string_view why) = 0;
  /// Why it ended, for people; "read tcp <own ip:port>-><ip:port of the other side>: …" where the connection was lost.
  [[nodiscard]] virtual std::string trouble() const = 0;
};

/// Makes `over` accept binary messages of up to msg::most_stream_message: nothing was received yet. `ends`: "<own ip:port>-><other ip:port>", for trouble().
[[nodiscard]] std::shared_ptr<stream_socket> make_stream_socket(std::shared_ptr<websocket> over,
                                                                std::string ends);

} // namespace holdfast::net
