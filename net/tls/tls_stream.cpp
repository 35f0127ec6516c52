#include "net/tls/tls_stream.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/post.hpp>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace holdfast::net {

using asio::redirect_error;
using asio::use_awaitable;

namespace {

constexpr std::size_t largest_buffer = std::size_t{200} << 10U; // net.core.rmem_max on most hosts

tcp_info tcp_info_of(int fd) {
  tcp_info out{};
  socklen_t size = sizeof out;
  return ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &out, &size) == 0 ? out : tcp_info{};
}

tcp::socket::wait_type wait_type_of(tls_progress::need what) {
  return what == tls_progress::need::readable ? tcp::socket::wait_read : tcp::socket::wait_write;
}

/// As with TLS, one call takes a bounded share of the loop.
constexpr std::size_t most_cleartext_a_call = std::size_t{256} << 10U;

/// `result` and errno are those of a read or write that would have blocked for `lack`.
tls_progress cleartext_progress(ssize_t result, tls_progress::need lack) {
  if (result > 0)
    return {.bytes = static_cast<std::size_t>(result)};
  if (result == 0)
    return {.error = asio::error::eof};
  if (errno == EAGAIN || errno == EINTR)
    return {.needs = lack};
  return {.error = {errno, asio::error::get_system_category()}};
}

} // namespace

asio::awaitable<void> tls_stream::wait_for(tls_progress::need what, error_code& ec) {
  return socket_.async_wait(wait_type_of(what), redirect_error(use_awaitable, ec));
}

asio::awaitable<std::size_t> tls_stream::wait_for_turn(handshake_turns::lane lane, error_code& ec) {
  auto token = redirect_error(use_awaitable, ec);
  return asio::async_initiate<decltype(token), void(error_code, std::size_t)>(
      [this, lane](auto handler) {
        auto& loop = asio::query(get_executor(), asio::execution::context);
        asio::use_service<handshake_turns>(loop).wait(lane, {std::move(handler), get_executor()});
      },
      token);
}

bool tls_stream::other_side_closed() {
  pollfd look{socket_.native_handle(), POLLRDHUP, 0};
  return ::poll(&look, 1, 0) == 1;
}

asio::awaitable<void> tls_stream::handshake(handshake_type role, error_code& ec, handshake_turns::lane lane) {
  ec = {};
  auto needs = role == server ? tls_progress::need::readable : tls_progress::need::nothing;
  for (bool first = true;; first = false) {
    if (needs != tls_progress::need::nothing)
      co_await wait_for(needs, ec);
    if (!ec && role == server)
      co_await wait_for_turn(lane, ec);
    // Who has given up while he waited gets no key exchange. Else clients that time out and come again keep the line long for ever.
    if (!ec && role == server && first && other_side_closed())
      ec = asio::ssl::error::stream_truncated;
    if (ec)
      co_return;
    const auto step = engine_->handshake(socket_.native_handle(), role == server);
    ec = step.error;
    needs = step.needs;
    if (needs == tls_progress::need::nothing)
      co_return;
  }
}

asio::awaitable<void> tls_stream::shutdown(error_code& ec) {
  for (ec = {}; !ec && engine_;) {
    const auto step = engine_->shutdown(socket_.native_handle());
    ec = step.error;
    if (step.needs == tls_progress::need::nothing)
      co_return;
    co_await wait_for(step.needs, ec);
  }
}

tls_progress tls_stream::begin(asio::mutable_buffer into) {
  if (into.size() > 0 && engine_ && !engine_->worth_reading())
    return {.needs = tls_progress::need::readable};
  return attempt(into);
}

tls_progress tls_stream::attempt(asio::mutable_buffer into) {
  if (!socket_.is_open()) // what had come before it was closed is not given out
    return {.error = asio::error::bad_descriptor};
  if (!engine_)
    return into.size() == 0 ? tls_progress{}
                            : cleartext_progress(::recv(socket_.native_handle(), into.data(), into.size(), MSG_DONTWAIT),
                                                 tls_progress::need::readable);
  const auto out = engine_->read(socket_.native_handle(), {static_cast<char*>(into.data()), into.size()});
  limit_unread(out.bytes);
  return out;
}

tls_progress tls_stream::attempt(asio::const_buffer bytes) {
  if (!engine_) {
    const auto size = std::min(bytes.size(), most_cleartext_a_call);
    return size == 0 ? tls_progress{}
                     : cleartext_progress(::send(socket_.native_handle(), bytes.data(), size, MSG_DONTWAIT | MSG_NOSIGNAL),
                                          tls_progress::need::writable);
  }
  return engine_->write(socket_.native_handle(), {static_cast<const char*>(bytes.data()), bytes.size()});
}

// NOLINTBEGIN(misc-no-recursion): the loop makes the next call
template <class Buffer, class Handler>
void tls_stream::go_on(Buffer buffer, const tls_progress& so_far, Handler handler) {
  // Only a cancellable coroutine may have an executor other than the socket's. The others save the detour.
  const auto slot = asio::get_associated_cancellation_slot(handler);
  const auto executor =
      slot.is_connected() ? asio::get_associated_executor(handler, get_executor()) : get_executor();
  if (so_far.needs == tls_progress::need::nothing)
    return asio::post(executor, [handler = std::move(handler), so_far]() mutable {
      std::move(handler)(so_far.error, so_far.bytes);
    });
  auto ready = [this, buffer, handler = std::move(handler)](const error_code& failed) mutable {
    const auto next = failed ? tls_progress{.error = failed} : attempt(buffer);
    if (next.needs == tls_progress::need::nothing)
      std::move(handler)(next.error, next.bytes);
    else
      go_on(buffer, next, std::move(handler));
  };
  if (slot.is_connected())
    socket_.async_wait(wait_type_of(so_far.needs),
                       asio::bind_executor(executor, asio::bind_cancellation_slot(slot, std::move(ready))));
  else
    socket_.async_wait(wait_type_of(so_far.needs), std::move(ready));
}
// NOLINTEND(misc-no-recursion)

asio::awaitable<std::size_t> tls_stream::read_some(asio::mutable_buffer into, error_code& ec) {
  auto token = redirect_error(use_awaitable, ec);
  return asio::async_initiate<decltype(token), void(error_code, std::size_t)>(
      [this, into](auto handler) { go_on(into, begin(into), std::move(handler)); }, token);
}

asio::awaitable<std::size_t> tls_stream::write_some(asio::const_buffer bytes, error_code& ec) {
  auto token = redirect_error(use_awaitable, ec);
  return asio::async_initiate<decltype(token), void(error_code, std::size_t)>(
      [this, bytes](auto handler) { go_on(bytes, attempt(bytes), std::move(handler)); }, token);
}

asio::awaitable<std::size_t> tls_stream::send_file(int file, std::uint64_t offset, std::size_t size,
                                                   error_code& ec) {
  constexpr std::size_t most_a_call = std::size_t{1} << 20U;
  socket_.native_non_blocking(true, ec); // sendfile(2) takes no flags
  for (bool waited = false; !ec; waited = true) {
    auto from = static_cast<off_t>(offset);
    const auto step = cleartext_progress(::sendfile(socket_.native_handle(), file, &from, std::min(size, most_a_call)),
                                         tls_progress::need::writable);
    ec = step.error;
    if (step.needs == tls_progress::need::nothing) {
      if (!waited)
        co_await asio::post(get_executor(), use_awaitable);
      co_return step.bytes;
    }
    co_await wait_for(step.needs, ec);
  }
  co_return 0;
}

std::size_t tls_stream::write_now(asio::const_buffer bytes, error_code& ec) {
  const auto done = attempt(bytes);
  ec = done.error;
  return done.bytes;
}

void tls_stream::move_to(const executor_type& loop) {
  error_code ec;
  const auto protocol = socket_.local_endpoint(ec).protocol();
  tcp::socket there(loop);
  if (const int descriptor = socket_.release(ec); !ec) {
    there.assign(protocol, descriptor, ec);
    if (ec)
      ::close(descriptor);
  }
  socket_ = std::move(there);
}

void tls_stream::limit_unread(std::size_t came) {
  constexpr std::size_t worth_a_look = std::size_t{16} << 10;
  counted_ += came;
  if (counted_ < worth_a_look)
    return;
  const int fd = next_layer().native_handle();
  int waiting = 0;
  if (::ioctl(fd, FIONREAD, &waiting) != 0)
    return;
  const auto room = unread_.read(std::chrono::steady_clock::now(), std::exchange(counted_, 0),
                                 static_cast<std::size_t>(waiting));
  if (!room)
    return;
  // A long, fast link has megabytes under way. A smaller buffer would drop them, and stall the sender for a second.
  constexpr std::uint32_t long_link_us = 10'000;
  const auto info = tcp_info_of(fd);
  const bool long_and_fast =
      std::min(info.tcpi_rtt, info.tcpi_rcv_rtt) >= long_link_us && info.tcpi_rcv_space > largest_buffer;
  unread_room_ = long_and_fast ? unread_limit::kernels_own : *room;
  set_room();
}

void tls_stream::take_ahead(std::size_t most) {
  if (std::exchange(most_ahead_, most) != most)
    set_room();
  else if (const int clamp = static_cast<int>(most);
           clamp > 0) // the kernel resets it when packet sizes change
    ::setsockopt(next_layer().native_handle(), IPPROTO_TCP, TCP_WINDOW_CLAMP, &clamp, sizeof clamp);
}

std::chrono::microseconds tls_stream::round_trip() {
  const auto info = tcp_info_of(next_layer().native_handle());
  // Without timestamps the kernel keeps only the shortest one, which hides a queue.
  return std::chrono::microseconds((info.tcpi_options & TCPI_OPT_TIMESTAMPS) != 0 ? info.tcpi_rcv_rtt : 0);
}

/// A hint: where the kernel refuses, all works as without it.
void tls_stream::set_room() {
  constexpr std::size_t no_limit = std::size_t{1} << 30U;
  const auto or_none = [](std::size_t limit) { return limit == 0 ? std::size_t{no_limit} : limit; };
  const int fd = next_layer().native_handle();
  const auto set = [fd](int level, int option, std::size_t value) {
    const int number = static_cast<int>(std::min(value, std::size_t{no_limit}));
    ::setsockopt(fd, level, option, &number, sizeof number);
  };
  // A small window gets a fixed buffer too, because the kernel lifts the clamp whenever it enlarges the buffer.
  const auto buffer =
      std::min(or_none(unread_room_), or_none(most_ahead_ > largest_buffer ? 0 : most_ahead_));
  if (buffer == no_limit) {
    set(SOL_SOCKET, SO_BUF_LOCK, 0);
    // The kernel enlarges a buffer only when the connection beats its best rate, which a shrunken one prevents. A low-water
    // mark enlarges it at once, and beyond rmem_max.
    set(SOL_SOCKET, SO_RCVLOWAT, std::size_t{2} * tcp_info_of(fd).tcpi_rcv_space);
    set(SOL_SOCKET, SO_RCVLOWAT, 1);
  } else {
    set(SOL_SOCKET, SO_RCVBUF,
        std::max(buffer, unread_limit::least)); // a smaller one drops the first packets
  }
  set(IPPROTO_TCP, TCP_WINDOW_CLAMP, or_none(most_ahead_));
}

void tls_stream::start_read(asio::mutable_buffer into, io_handler handler) {
  go_on(into, begin(into), std::move(handler));
}

void tls_stream::start_write(asio::const_buffer bytes, io_handler handler) {
  go_on(bytes, attempt(bytes), std::move(handler));
}

} // namespace holdfast::net
