// The one stream type of this room: TLS over TCP, a socket of Asio with a tls_engine, or without one for cleartext. Included by .cpp files only.
//
// One read and one write may be under way at a time, on the socket's loop; the stream neither moves nor ends meanwhile. Each lets
// the loop's other work pass before it completes. Handlers of any type fit behind io_handler, so the waits are compiled once.
#pragma once

#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <memory>
#include <utility>

#include "net/address.hpp"
#include "net/tls/handshake_turns.hpp"
#include "net/tls/tls_engine.hpp"
#include "net/tls/unread_limit.hpp"

namespace holdfast::net {

class tls_stream {
public:
  using executor_type = asio::any_io_executor;
  enum handshake_type : std::uint8_t { client, server };

  /// `where`: a socket, or the loop or executor of a new one.
  template <class Where>
  tls_stream(Where&& where, asio::ssl::context& context)
      : socket_(std::forward<Where>(where)), engine_(std::make_unique<tls_engine>(context.native_handle())) {}
  /// Cleartext. It has no native_handle() and needs no handshake().
  explicit tls_stream(tcp::socket socket) : socket_(std::move(socket)) {}

  [[nodiscard]] bool is_cleartext() const { return engine_ == nullptr; }
  [[nodiscard]] executor_type get_executor() { return socket_.get_executor(); }
  [[nodiscard]] tcp::socket& next_layer() { return socket_; }
  [[nodiscard]] SSL* native_handle() const { return engine_->ssl(); }
  /// Something has left the socket that no read has told of.
  [[nodiscard]] bool holds_input() const { return engine_ && engine_->holds_input(); }

  // For coroutines. As a server, a handshake waits for its turns among those of other connections.
  [[nodiscard]] asio::awaitable<void> handshake(handshake_type role, error_code& ec,
                                                handshake_turns::lane lane = handshake_turns::lane::clients);
  [[nodiscard]] asio::awaitable<void> shutdown(error_code& ec);
  [[nodiscard]] asio::awaitable<std::size_t> read_some(asio::mutable_buffer into, error_code& ec);
  [[nodiscard]] asio::awaitable<std::size_t> write_some(asio::const_buffer bytes, error_code& ec);

  /// As write_some(), without a copy. Cleartext only. Reading the file must not block.
  [[nodiscard]] asio::awaitable<std::size_t> send_file(int file, std::uint64_t offset, std::size_t size,
                                                       error_code& ec);

  /// Sends what the kernel takes at once; that may be nothing. The next write must begin with the rest.
  [[nodiscard]] std::size_t write_now(asio::const_buffer bytes, error_code& ec);

  /// The other side may send no more than that ahead of the reader. 0: as much as the kernel likes.
  void take_ahead(std::size_t most);
  /// Of the bytes that arrive, as the kernel measures it. Zero: unknown.
  [[nodiscard]] std::chrono::microseconds round_trip();
  /// The stream belongs to that loop from now on. Nothing may be under way. When the loop cannot take it, it is closed.
  void move_to(const executor_type& loop);

  // For callbacks. As any TLS stream these move one buffer at a time.
  template <class Buffers, class Token>
  auto async_read_some(const Buffers& into, Token&& token) {
    return asio::async_initiate<Token, void(error_code, std::size_t)>(
        [this](auto handler, asio::mutable_buffer first) {
          start_read(first, {std::move(handler), get_executor()});
        },
        token, first_of<asio::mutable_buffer>(into));
  }
  template <class Buffers, class Token>
  auto async_write_some(const Buffers& bytes, Token&& token) {
    return asio::async_initiate<Token, void(error_code, std::size_t)>(
        [this](auto handler, asio::const_buffer first) {
          start_write(first, {std::move(handler), get_executor()});
        },
        token, first_of<asio::const_buffer>(bytes));
  }

private:
  /// The first buffer that is not empty.
  template <class Buffer, class Buffers>
  static Buffer first_of(const Buffers& all) {
    for (auto at = asio::buffer_sequence_begin(all); at != asio::buffer_sequence_end(all); ++at)
      if (const Buffer one(*at); one.size() > 0)
        return one;
    return {};
  }
  void start_read(asio::mutable_buffer into, io_handler handler);
  void start_write(asio::const_buffer bytes, io_handler handler);
  /// Goes on with a read or a write, by the kind of the buffer, that has come as far as `so_far`.
  template <class Buffer, class Handler>
  void go_on(Buffer buffer, const tls_progress& so_far, Handler handler);
  tls_progress begin(asio::mutable_buffer into);
  tls_progress attempt(asio::mutable_buffer into);
  tls_progress attempt(asio::const_buffer bytes);
  asio::awaitable<void> wait_for(tls_progress::need what, error_code& ec);
  asio::awaitable<std::size_t> wait_for_turn(handshake_turns::lane lane, error_code& ec);
  [[nodiscard]] bool other_side_closed();
  void limit_unread(std::size_t came);
  void set_room();

  tcp::socket socket_;
  std::unique_ptr<tls_engine> engine_; ///< OpenSSL knows its address
  unread_limit unread_;
  std::size_t counted_ = 0;     ///< read since unread_ was asked
  std::size_t unread_room_ = 0; ///< as it said last
  std::size_t most_ahead_ = 0;
};

/// `ip` must be a literal; throws boost::system::system_error otherwise.
inline tcp::endpoint to_endpoint(const net_address& at) {
  return {asio::ip::make_address(at.ip), at.port};
}
inline net_address from_endpoint(const tcp::endpoint& at) {
  return {at.address().to_string(), at.port()};
}

} // namespace holdfast::net
