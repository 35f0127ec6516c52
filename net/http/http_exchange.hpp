// One HTTP request and the means to answer it, as a route sees it. Beast stays out of this header, so that
// the routes compile fast and do not depend on it.
#pragma once

#include "util/http_status.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::net {

enum class http_method : std::uint8_t { get, head, post, put, patch, del, other };

/// Both are empty if the client has sent none, or the server has not asked.
struct client_certificate {
  std::string name{};  ///< the common name of a trusted certificate
  std::string error{}; ///< why it is not trusted
};

/// The head of a request. `path` is percent-decoded and checked (no NUL, no "..", valid UTF-8) before any
/// route sees it; `query` pairs are decoded too, in the order they came.
struct http_head {
  http_method method = http_method::other;
  std::string method_name; ///< as sent, for error texts
  std::string target;      ///< as sent
  std::string path;
  std::vector<std::pair<std::string, std::string>> query;
  std::vector<std::pair<std::string, std::string>> headers; ///< names in lower case
  std::string peer;                                         ///< remote "ip:port"
  std::string local_ip;                                     ///< where the connection arrived
  std::string
      peer_node; ///< node id of the fellow member that calls, proven by its cluster certificate; else empty
  std::string peer_key; ///< the 32 bytes of the public key in that certificate
  std::optional<std::uint64_t> content_length;
  bool wants_websocket = false;
  client_certificate certificate{};

  /// First header of that (lower case) name, or empty.
  [[nodiscard]] std::string_view header(std::string_view name) const;
  /// First query value of that name, if present.
  [[nodiscard]] std::optional<std::string_view> query_value(std::string_view name) const;
};

/// A text that others hold too, with whatever keeps it alive.
struct shared_text {
  shared_text() = default;
  shared_text(std::shared_ptr<const std::string> whole) : text(*whole), owner(std::move(whole)) {}
  shared_text(std::string_view part, std::shared_ptr<const void> of) : text(part), owner(std::move(of)) {}
  explicit operator bool() const { return owner != nullptr; }

  std::string_view text;
  std::shared_ptr<const void> owner;
};

struct http_response {
  unsigned status = http_status::ok;
  std::string content_type = "application/json";
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  shared_text shared; ///< instead of `body`
  [[nodiscard]] std::string_view text() const { return shared ? shared.text : body; }
};

/// A part of a response's body: `bytes`, or else a range of a file that is in memory.
struct body_part {
  std::string bytes{};
  std::shared_ptr<const int> file{}; ///< its descriptor, which stays open while this is held
  std::uint64_t offset = 0;
  std::size_t size = 0;
};

/// What comes of a message at once.
struct websocket_part {
  std::string_view text; ///< until the next part is asked for
  bool last = true;
  bool binary = false; ///< of a binary message
};

/// How the other side said goodbye (RFC 6455 §7.1.5).
struct websocket_goodbye {
  std::uint16_t code = 0; ///< 0: it said nothing, the connection was lost
  std::string reason;
};

/// A websocket after the upgrade. Text messages only, unless accept_binary() was called. All calls on the exchange's executor.
class websocket {
public:
  virtual ~websocket() = default;
  /// Next whole message, or nothing when the peer closed, sent something too long, or was silent too long.
  virtual boost::asio::awaitable<std::optional<std::string>> receive() = 0;
  /// Queues a text frame. False when the bounded send queue is full: the caller should close.
  virtual bool send(std::string text) = 0;
  /// The same for a text that many get: it is held, not copied.
  virtual bool share(std::shared_ptr<const std::string> text) { return send(*text); }
  /// Bytes of that queue which the kernel has not taken yet.
  [[nodiscard]] virtual std::size_t unsent() const { return 0; }
  /// The next piece of a message, at most 64 KiB, for code that passes messages on without holding them;
  /// send_part() is the other direction, and the other side must take a part in time. Not together with
  /// receive() and send().
  virtual boost::asio::awaitable<std::optional<websocket_part>> receive_part() { co_return std::nullopt; }
  /// False: the other side is gone, or did not take it in time.
  virtual boost::asio::awaitable<bool> send_part(websocket_part /*part*/) { co_return false; }
  /// Messages may be binary from now on, and have up to `longest` bytes. Call it before anything is received.
  /// Without it a peer that sends a binary message is ended (1003).
  virtual void accept_binary(std::size_t /*longest*/) {}
  virtual void close(std::string_view why) = 0;
  /// The same with a status code that may stand in a close frame (RFC 6455 §7.4.1); close() says 1000.
  virtual void close_with(std::uint16_t /*code*/, std::string_view why) { close(why); }
  /// What the peer's close frame held, once receive() has answered with nothing.
  [[nodiscard]] virtual websocket_goodbye goodbye() const { return {}; }
};

class http_exchange {
public:
  virtual ~http_exchange() = default;
  [[nodiscard]] virtual const http_head& head() const = 0;
  [[nodiscard]] virtual boost::asio::any_io_executor executor() = 0;

  /// The whole body, at most `limit` bytes. Nothing when it is longer (the server then answers 413 and
  /// closes) or when the client went away.
  virtual boost::asio::awaitable<std::optional<std::string>> read_body(std::size_t limit) = 0;
  /// `room` is asked before read_body() takes memory for that many bytes. False ends the body as if the
  /// client had left, and ends the connection after the answer.
  virtual void guard_body(std::function<bool(std::size_t bytes)> /*room*/) {}
  /// Streams the body: bytes read into `into`, 0 at the end, nothing on error.
  virtual boost::asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into) = 0;

  /// Sends an interim answer (1xx) with these headers, before any of the body is read.
  virtual boost::asio::awaitable<void>
  respond_interim(unsigned /*status*/, std::vector<std::pair<std::string, std::string>> /*headers*/) {
    co_return;
  }

  /// Sends the whole answer. Exactly one of respond, respond_stream, upgrade is called per exchange.
  virtual boost::asio::awaitable<void> respond(http_response response) = 0;
  /// Sends a head and then chunks from `next` until it yields an empty string (chunked when length is
  /// unknown).
  virtual boost::asio::awaitable<void>
  respond_stream(http_response head, std::optional<std::uint64_t> length,
                 std::function<boost::asio::awaitable<std::string>()> next) = 0;
  /// As respond_stream(), for a GET on a cleartext connection. `next` yields `length` bytes in all, which is not zero.
  virtual boost::asio::awaitable<void>
  respond_parts(http_response /*head*/, std::uint64_t /*length*/,
                std::function<boost::asio::awaitable<body_part>()> /*next*/) {
    co_return;
  }
  virtual boost::asio::awaitable<std::shared_ptr<websocket>> upgrade() = 0;

  /// Says that the client has proven to be this user. The connection counts as this user's from now on.
  /// False: the user has too many, so answer 503. Cheap to repeat with each request.
  [[nodiscard]] virtual bool belongs_to(const std::string& /*user*/) { return true; }

  /// True once the client is known to be gone; long polls ask this, and `on_gone` calls back once.
  [[nodiscard]] virtual bool gone() const = 0;
  virtual void on_gone(std::function<void()> callback) = 0;
};

/// Called once per request on the event loop. It may throw: the server then answers 500 in the error shape
/// the caller configured and logs; it never takes the process down.
using http_handler = std::function<boost::asio::awaitable<void>(std::shared_ptr<http_exchange>)>;

/// Thrown by a handler that was cancelled. The client gets `response` unless another has begun, and the connection closes.
struct request_cancelled {
  http_response response;
};

} // namespace holdfast::net
