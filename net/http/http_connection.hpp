// One connection of the HTTP server: the coroutine that reads heads, runs the handler and writes answers.
// Internal to this folder.
#pragma once

#include "net/http/byte_budget.hpp"
#include "net/http/http_server.hpp"
#include "net/http/http_wire.hpp"
#include "net/http/request_parser.hpp"
#include "net/http/unread_texts.hpp"
#include "net/log_limiter.hpp"
#include "net/tls/tls_stream.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <atomic>
#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::net {

class fast_connection;
class http_connection;
class websocket_session;

/// What the connections of a server share. Loop thread only.
struct http_shared {
  http_shared(asio::any_io_executor ex, std::shared_ptr<tls_slot> slot, http_handler on_request,
              http_server_options opts)
      : executor(std::move(ex)), tls(std::move(slot)), handler(std::move(on_request)),
        options(std::move(opts)), places(options.limits.places),
        unread(options.limits.unread_each, options.limits.unread_all),
        events(std::make_shared<unread_texts>(options.limits.unread_events)), changed(executor) {}

  asio::any_io_executor executor;
  std::shared_ptr<tls_slot> tls;
  http_handler handler;
  http_server_options options;
  http_server_stats stats;
  std::atomic<std::uint64_t> fast_requests{0}; ///< beside those in `stats`; any loop adds to it
  connection_places places;
  byte_budget unread;                   ///< answers that clients have not taken yet
  std::shared_ptr<unread_texts> events; ///< the same of websockets
  /// Set while the server sends its clients away in turn: the first answer at `next` or later closes its connection.
  struct closing_turns {
    std::chrono::steady_clock::duration step;
    std::chrono::steady_clock::time_point next;
  };
  std::optional<closing_turns> turns;
  /// A handler has sent "Connection: close". Its clients connect for every request and may not survive a reset.
  bool has_single_use_clients = false;
  bool offers_fast_path = true;
  bool stopping = false;
  bool orphaned = false;                     ///< the server is gone: connections end without it
  std::chrono::steady_clock::time_point now; ///< refreshed by the sweep; good to one tick
  std::string date;
  std::list<std::shared_ptr<http_connection>> open;
  std::size_t handshaking = 0;
  log_limiter refused_members{std::chrono::minutes(1), 16}; ///< lines about them, by address
  std::list<std::weak_ptr<websocket_session>> sockets;
  asio::steady_timer changed; ///< cancelled whenever a connection goes

  [[nodiscard]] const http_limits& limits() const { return options.limits; }
  /// An error in the caller's shape.
  [[nodiscard]] http_response error(unsigned status, std::string_view message, const http_head* head) const;
};

/// The state of one request's body on the wire.
enum class body_kind : std::uint8_t { none, sized, chunked };

class http_connection : public std::enable_shared_from_this<http_connection>,
                        private connection_places::place {
public:
  http_connection(std::shared_ptr<http_shared> shared, tcp::socket socket);
  ~http_connection() override { shared_->places.leave(*this); }

  /// Lives as long as the connection. Never throws.
  asio::awaitable<void> run();

  /// Cuts the connection now; its coroutine ends soon after.
  void abort();
  /// The server stops: an idle connection ends in order, after what has arrived on it was answered. A new one
  /// may still send its first request, soon.
  void leave();
  [[nodiscard]] bool arrived_at(std::string_view ip) const;
  /// Starts or continues to end the connection, for http_server::vacate(). True once the client has been told all.
  /// While `patient`, a busy client may send one more request, so that a response tells it of the close.
  [[nodiscard]] bool wind_down(bool patient);
  /// As abort(), but with a TCP reset, which does not queue behind unsent data.
  void reset();
  /// It leaves the fast path, if it is on it.
  void recall();
  /// Nothing in progress: between two requests or before the first.
  [[nodiscard]] bool idle() const { return idle_; }
  /// Moves the deadline if a step of the handshake or a request has arrived, and a busy server has yet to read it.
  [[nodiscard]] bool excuse_delay();
  [[nodiscard]] std::chrono::steady_clock::time_point deadline() const { return deadline_; }

  // What an exchange asks of its connection.
  asio::awaitable<std::optional<std::string>> read_body(std::size_t limit);
  asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into);
  asio::awaitable<void> respond_interim(unsigned status,
                                        std::vector<std::pair<std::string, std::string>> headers);
  asio::awaitable<void> respond(const http_head& head, http_response response);
  asio::awaitable<void> respond_stream(const http_head& head, http_response response,
                                       std::optional<std::uint64_t> length,
                                       std::function<asio::awaitable<std::string>()> next);
  asio::awaitable<void> respond_parts(http_response response, std::uint64_t length,
                                      std::function<asio::awaitable<body_part>()> next);
  asio::awaitable<std::shared_ptr<websocket>> upgrade(const http_head& head);
  [[nodiscard]] bool belongs_to(const std::string& user);
  [[nodiscard]] bool gone() const { return gone_; }
  void on_gone(std::function<void()> callback);
  void guard_body(std::function<bool(std::size_t)> room) { body_room_ = std::move(room); }
  [[nodiscard]] asio::any_io_executor executor() const { return shared_->executor; }

  // Bookkeeping of the server.
  std::list<std::shared_ptr<http_connection>>::iterator at;

private:
  using duration = std::chrono::milliseconds;

  asio::awaitable<bool> handshake();
  asio::awaitable<void> serve();
  asio::awaitable<bool> opens_http2();
  asio::awaitable<void> serve_http2();
  asio::awaitable<bool> read_head();
  asio::awaitable<void> handle();
  asio::awaitable<bool> take_fast_path();
  asio::awaitable<bool> serve_fast(fast_session& session);
  asio::awaitable<bool> fill();
  asio::awaitable<bool> write_out();
  asio::awaitable<void> linger();
  asio::awaitable<bool> drain_body();
  asio::awaitable<void> refuse_head(unsigned status, std::string_view message, const http_head* head);
  asio::awaitable<bool> continue_if_expected();
  asio::awaitable<std::optional<std::size_t>> read_sized(std::span<std::byte> into);
  asio::awaitable<std::optional<std::size_t>> read_chunked(std::span<std::byte> into);

  void give_way() override;
  [[nodiscard]] bool is_newcomer() const override;
  void begin_body();
  std::size_t take_buffered(std::span<std::byte> into);
  void fail_body(unsigned status, std::string_view message);
  asio::awaitable<bool> write_all(std::string_view bytes);
  asio::awaitable<bool> write_file(const body_part& part);
  [[nodiscard]] http_response unread_refusal(const http_head& head) const;
  void start_answer(std::string& out, const http_response& response, std::uint64_t length,
                    body_framing framing);
  void close_for_stop();
  [[nodiscard]] bool must_close() const;
  void watch();
  void mark_gone();
  /// Not from the sweep's time: after the process was paused, that would give a deadline in the past.
  void expire_in(duration time) { deadline_ = std::chrono::steady_clock::now() + time; }
  void no_deadline() { deadline_ = std::chrono::steady_clock::time_point::max(); }

  std::shared_ptr<http_shared> shared_;
  std::optional<tls_stream> stream_;
  tls_context_ptr context_; ///< outlives the stream's use of it; which one depends on local_ip_
  boost::beast::flat_buffer in_;
  std::string out_;
  std::optional<request_parser> parser_;
  std::shared_ptr<class connection_exchange> exchange_;
  std::shared_ptr<fast_connection> fast_; ///< has the stream and the buffers meanwhile
  std::shared_ptr<http2_session> http2_;  ///< has the stream meanwhile
  client_certificate certificate_;
  std::string peer_;
  std::string peer_ip_;
  std::string local_ip_;
  std::string peer_node_; ///< set when a member's certificate was proven
  std::string peer_key_;  ///< with it
  std::string user_;      ///< whom the latest request has proven to be
  std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::time_point::max();

  body_kind body_ = body_kind::none;
  std::uint64_t body_left_ = 0; ///< for sized
  bool body_done_ = true;
  bool expect_continue_ = false;
  unsigned body_error_ = 0; ///< status to answer with when the handler does not
  std::string body_error_text_;
  std::function<bool(std::size_t)> body_room_; ///< asked before read_body takes more memory

  bool handshaking_ = false;
  bool idle_ = true;
  bool answered_ = false;
  bool answers_in_pieces_ = false; ///< then each write lets other connections pass
  bool gone_ = false;
  bool close_after_ = false;
  bool upgraded_ = false;
  bool shut_down_ = false; ///< its last response is with the kernel
  std::chrono::steady_clock::time_point new_since_ = shared_->now; ///< its accept, then its handshake
  std::chrono::steady_clock::time_point busy_since_;
  bool between_ = false;                    ///< between two requests, waiting for the next one's first byte
  bool leaving_ = false;                    ///< told to end while between two requests
  std::weak_ptr<websocket_session> socket_; ///< after the upgrade
  std::vector<std::function<void()>> gone_callbacks_;

  bool watching_ = false;
  std::string ahead_; ///< what a watch reads
  asio::steady_timer watch_done_;
};

} // namespace holdfast::net
