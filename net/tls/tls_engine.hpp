// OpenSSL on a socket that never blocks: each call does what can be done now and says what it lacks. Records go from OpenSSL's
// buffer to the kernel and back with no buffer in between, and a connection that waits holds none. One thread at a time.
// Included by .cpp files only.
#pragma once

#include <boost/system/error_code.hpp>

#include <cstddef>
#include <cstdint>
#include <span>

struct ssl_st;
struct ssl_ctx_st;

namespace holdfast::net {

/// What a call came to. With `bytes` it is done and has no error.
struct tls_progress {
  enum class need : std::uint8_t { nothing, readable, writable };
  need needs = need::nothing; ///< else: call again, with the same bytes, when the socket is that
  std::size_t bytes = 0;
  /// asio::error::eof after close_notify, asio::ssl::error::stream_truncated after an end without it.
  boost::system::error_code error{};
};

class tls_engine {
public:
  /// Throws std::bad_alloc.
  explicit tls_engine(ssl_ctx_st* context);
  ~tls_engine();
  tls_engine(const tls_engine&) = delete;
  tls_engine& operator=(const tls_engine&) = delete;

  [[nodiscard]] ssl_st* ssl() const { return ssl_; }

  /// Reads from the socket once at most, so that the caller decides how often the other side gets work done.
  tls_progress handshake(int socket, bool as_server);
  /// Takes about as much from the socket as fits, however little of it is data.
  tls_progress read(int socket, std::span<char> into);
  /// Sends 256 KiB at most. The next call must begin with the bytes that follow these.
  tls_progress write(int socket, std::span<const char> bytes);
  /// Sends close_notify and reads that of the other side.
  tls_progress shutdown(int socket);

  /// Bytes have left the socket, or it has ended, and read() has not told of it yet.
  [[nodiscard]] bool holds_input() const;
  /// False: the socket was empty at the last look, so a read would be in vain until it is readable.
  [[nodiscard]] bool worth_reading() const { return !drained_ || holds_input(); }

private:
  struct socket_calls;

  void begin(int socket, std::size_t may_read);
  [[nodiscard]] tls_progress lacking(int result) const;

  ssl_st* ssl_;
  int socket_ = -1;
  std::size_t may_read_ = 0; ///< bytes, in this call
  int failure_ = 0;          ///< errno of this call
  bool more_follows_ = false;
  bool drained_ = true;
  boost::system::error_code read_error_; ///< is told after the bytes before it, and from then on
};

} // namespace holdfast::net
