// A websocket over our TLS stream, server or client side. Bounded queue, pings, idle timeout.
// Internal to this folder; users see net::websocket.
#pragma once

#include "net/http/http_exchange.hpp"
#include "net/http/unread_texts.hpp"
#include "net/http/websocket_frames.hpp"
#include "net/tls/tls_context.hpp"
#include "net/tls/tls_stream.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

namespace holdfast::net {

struct websocket_limits {
  std::size_t message = 64 * 1024;             ///< longest message received
  std::size_t queue = 4 * 1024 * 1024;         ///< bytes waiting to be sent
  std::chrono::milliseconds idle{90'000};      ///< without any frame; a ping goes out at half of it
  std::chrono::milliseconds part_time{20'000}; ///< for the other side to take what send_part() sends
  std::chrono::milliseconds close_time{2'000};
  std::chrono::milliseconds stall{0}; ///< `queue` applies once a write has taken so long
};

class websocket_session final : public websocket,
                                public std::enable_shared_from_this<websocket_session>,
                                private unread_texts::line {
public:
  websocket_session(tls_stream&& stream, tls_context_ptr context, websocket_frames::role side,
                    const websocket_limits& limits, std::shared_ptr<unread_texts> unread);
  ~websocket_session() override;

  /// Begins, once. `answer`: what a server still has to say to the request; `ahead`: what a client has
  /// already received behind the server's answer.
  void open(std::string answer, std::string ahead);

  asio::awaitable<std::optional<std::string>> receive() override;
  bool send(std::string text) override;
  bool share(std::shared_ptr<const std::string> text) override;
  [[nodiscard]] std::size_t unsent() const override { return bytes(); }
  asio::awaitable<std::optional<websocket_part>> receive_part() override;
  asio::awaitable<bool> send_part(websocket_part part) override;
  void accept_binary(std::size_t longest) override { frames_.accept_binary(longest); }
  void close(std::string_view why) override;
  void close_with(std::uint16_t code, std::string_view why) override;
  [[nodiscard]] websocket_goodbye goodbye() const override { return frames_.goodbye(); }
  /// Whether the close frame is with the kernel, or the connection is over.
  [[nodiscard]] bool close_sent() const { return dead_ || (frames_.closed() && !writing_); }
  [[nodiscard]] tcp::socket& socket() { return stream_.next_layer(); }

  /// Cuts the connection.
  void abort();

private:
  using clock = std::chrono::steady_clock;

  void give_up() override { abort(); }

  // What comes.
  asio::awaitable<std::optional<websocket_frames::part>> next();
  asio::awaitable<void> read_more();
  void feed_frames();
  asio::awaitable<void> discard();
  void watch_silence();

  // What goes.
  void pump();
  void gather();
  void give_next();
  bool drop_sent();
  void write();
  asio::awaitable<void> leave();
  void end_soon();

  tls_context_ptr context_; ///< first member: freed after the stream
  websocket_limits limits_;
  tls_stream stream_;
  websocket_frames frames_;
  asio::steady_timer silence_;
  asio::steady_timer force_; ///< ends a close that takes too long
  asio::steady_timer calm_;  ///< cancelled when something was written
  asio::steady_timer taken_; ///< cancelled when the part of send_part() was written

  std::string ahead_; ///< came, and `frames_` does not have it yet
  std::size_t room_;  ///< for the next read
  std::string part_;  ///< that receive_part() gave out
  clock::time_point heard_at_ = clock::now();
  clock::time_point write_began_;
  bool asked_ = false;   ///< by a ping, since then
  bool reading_ = false; ///< somebody waits for the next part

  std::string out_; ///< being written
  std::size_t written_ = 0;
  bool writing_ = false;
  bool from_line_ = false; ///< what `frames_` sends is the first text of the line
  bool part_waits_ = false;

  std::uint16_t close_code_ = 0;
  std::string close_reason_;
  bool closing_ = false;
  bool leaving_ = false;
  bool dead_ = false;
};

} // namespace holdfast::net
