// A connection while it is on the fast path (fast_session.hpp). It has the stream and the buffers of its http_connection, and
// shares nothing else with it, since it may run on another thread. Internal to this folder.
#pragma once

#include "net/http/fast_session.hpp"
#include "net/http/http_server.hpp"
#include "net/tls/tls_stream.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::net {

/// What is lent, and comes back.
struct connection_parts {
  tls_stream stream;
  boost::beast::flat_buffer in; ///< begins with the first request that is not answered
  std::string out;              ///< the rest of an answer that the kernel did not take at once
  http_head head;               ///< of the last request that was looked at
};

class fast_connection final : public http_exchange, public std::enable_shared_from_this<fast_connection> {
public:
  /// The fast path takes no body of this size, and no such head. Bytes.
  static constexpr std::size_t largest = 8 * 1024;
  /// A client that sends nothing for so long, or for twice as long at most, leaves it.
  static constexpr std::chrono::milliseconds idle_time{100};

  struct outcome {
    bool steady = false;                 ///< the session has run to its end
    bool lost = false;                   ///< the client is gone
    std::optional<http_response> unsent; ///< is large, or may have to close the connection
  };

  /// The stream belongs to the session's loop. `session` and `requests`, which counts the answers, outlive run().
  fast_connection(connection_parts lent, fast_session& session, std::size_t most_fields, std::string date,
                  std::atomic<std::uint64_t>& requests);

  /// Once, on the session's loop.
  boost::asio::awaitable<outcome> run();
  /// run() ends as soon as it has no request in hand. Any thread.
  void recall();
  /// After run(), when the server's loop has heard of its end.
  [[nodiscard]] connection_parts give_back() { return std::move(parts_); }

  [[nodiscard]] const http_head& head() const override { return parts_.head; }
  [[nodiscard]] boost::asio::any_io_executor executor() override { return executor_; }
  [[nodiscard]] bool gone() const override { return false; }

private:
  enum class arrival : std::uint8_t { whole, in_part, unfit };

  // No session may use these.
  boost::asio::awaitable<std::optional<std::string>> read_body(std::size_t) override { misused(); }
  boost::asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte>) override { misused(); }
  boost::asio::awaitable<void> respond(http_response) override { misused(); }
  boost::asio::awaitable<void> respond_stream(http_response, std::optional<std::uint64_t>,
                                              std::function<boost::asio::awaitable<std::string>()>) override {
    misused();
  }
  boost::asio::awaitable<std::shared_ptr<websocket>> upgrade() override { misused(); }
  void on_gone(std::function<void()>) override { misused(); }
  [[noreturn]] static void misused();

  [[nodiscard]] arrival look();
  [[nodiscard]] bool send(http_response& answer);
  void watch_time();
  void end_wait();

  connection_parts parts_;
  fast_session& session_;
  const boost::asio::any_io_executor executor_;
  const std::size_t most_fields_;
  const std::string date_;
  std::atomic<std::uint64_t>& requests_;
  std::atomic<bool> recalled_{false};

  outcome outcome_;
  std::size_t head_bytes_ = 0; ///< of the request in hand
  std::size_t body_bytes_ = 0;
  std::size_t answered_ = 0;
  std::size_t answered_at_tick_ = 0;
  unsigned ticks_ = 0;
  bool waiting_ = false; ///< for the client
  bool idle_ = false;
  std::optional<boost::asio::steady_timer> timer_; ///< while run() lasts
};

} // namespace holdfast::net
