#include "net/tls/tls_engine.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/ssl/error.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <new>

namespace holdfast::net {

namespace {

constexpr std::size_t record_bytes = SSL3_RT_MAX_PLAIN_LENGTH;
/// About a quarter of a millisecond of the loop.
constexpr std::size_t most_a_call = 16 * record_bytes;

} // namespace

/// OpenSSL's own socket BIO raises SIGPIPE, and reads for as long as the other side sends records without data.
struct tls_engine::socket_calls {
  static tls_engine& of(BIO* bio) {
    BIO_clear_retry_flags(bio);
    return *static_cast<tls_engine*>(BIO_get_data(bio));
  }

  static int receive(BIO* bio, char* into, int size) {
    auto& me = of(bio);
    if (me.may_read_ > 0) {
      const auto came = ::recv(me.socket_, into, static_cast<std::size_t>(size), MSG_DONTWAIT);
      me.drained_ = came < size;
      if (came >= 0) {
        me.may_read_ -= me.drained_ ? me.may_read_ : std::min(me.may_read_, static_cast<std::size_t>(came));
        return static_cast<int>(came);
      }
      if (errno != EAGAIN && errno != EINTR) {
        me.failure_ = errno;
        return -1;
      }
    }
    BIO_set_retry_read(bio);
    return -1;
  }

  // The kernel makes one large segment of records that follow one another.
  static int send(BIO* bio, const char* bytes, int size) {
    auto& me = of(bio);
    const int flags = MSG_DONTWAIT | MSG_NOSIGNAL | (me.more_follows_ ? MSG_MORE : 0);
    const auto sent = ::send(me.socket_, bytes, static_cast<std::size_t>(size), flags);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR))
      BIO_set_retry_write(bio);
    else if (sent < 0)
      me.failure_ = errno;
    return static_cast<int>(sent);
  }

  static long control(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) {
    return command == BIO_CTRL_FLUSH ? 1 : 0;
  }

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const made = [] {
      BIO_METHOD* out = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "holdfast socket");
      if (out == nullptr)
        throw std::bad_alloc();
      BIO_meth_set_read(out, receive);
      BIO_meth_set_write(out, send);
      BIO_meth_set_ctrl(out, control);
      return out;
    }();
    return made;
  }
};

tls_engine::tls_engine(SSL_CTX* context) {
  BIO* bio = BIO_new(socket_calls::method());
  ssl_ = bio != nullptr ? SSL_new(context) : nullptr;
  if (ssl_ == nullptr) {
    BIO_free(bio);
    throw std::bad_alloc();
  }
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_mode(ssl_, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  SSL_set_options(ssl_, SSL_OP_NO_RENEGOTIATION);
  SSL_set_read_ahead(ssl_, 1);
}

tls_engine::~tls_engine() {
  SSL_free(ssl_);
}

void tls_engine::begin(int socket, std::size_t may_read) {
  socket_ = socket;
  may_read_ = may_read;
  failure_ = 0;
  more_follows_ = false;
  ERR_clear_error();
}

tls_progress tls_engine::lacking(int result) const {
  namespace asio = boost::asio;
  switch (SSL_get_error(ssl_, result)) {
  case SSL_ERROR_WANT_READ:
    return {.needs = tls_progress::need::readable};
  case SSL_ERROR_WANT_WRITE:
    return {.needs = tls_progress::need::writable};
  case SSL_ERROR_ZERO_RETURN:
    return {.error = asio::error::eof};
  default:
    break;
  }
  if (const auto reason = ERR_get_error(); reason != 0)
    return {.error = {static_cast<int>(reason), asio::error::get_ssl_category()}};
  if (failure_ != 0)
    return {.error = {failure_, asio::error::get_system_category()}};
  return {.error = asio::ssl::error::stream_truncated};
}

tls_progress tls_engine::handshake(int socket, bool as_server) {
  begin(socket, 1);
  const int result = as_server ? SSL_accept(ssl_) : SSL_connect(ssl_);
  return result == 1 ? tls_progress{} : lacking(result);
}

tls_progress tls_engine::read(int socket, std::span<char> into) {
  if (read_error_ || into.empty())
    return {.error = read_error_};
  into = into.first(std::min(into.size(), most_a_call));
  begin(socket, into.size());
  tls_progress out;
  do {
    std::size_t came = 0;
    if (SSL_read_ex(ssl_, into.data() + out.bytes, into.size() - out.bytes, &came) != 1) {
      const auto end = lacking(0);
      read_error_ = end.error;
      return out.bytes > 0 ? out : end;
    }
    out.bytes += came;
  } while (out.bytes < into.size() && (may_read_ > 0 || SSL_has_pending(ssl_) == 1));
  return out;
}

// One record a call of OpenSSL: one that the kernel takes in part stays there, and is counted when its rest has left.
tls_progress tls_engine::write(int socket, std::span<const char> bytes) {
  begin(socket, 0);
  tls_progress out;
  for (auto left = bytes.first(std::min(bytes.size(), most_a_call)); !left.empty();) {
    more_follows_ = left.size() > record_bytes;
    std::size_t sent = 0;
    if (SSL_write_ex(ssl_, left.data(), std::min(left.size(), record_bytes), &sent) != 1) {
      const auto end = lacking(0);
      // OpenSSL sends nothing while it has half a KeyUpdate (RFC 8446 §4.6.3). No honest peer splits these five bytes, and a writer
      // that waited for the rest would take it from the reader.
      if (end.needs == tls_progress::need::readable)
        return {.error = boost::asio::error::connection_aborted};
      return out.bytes > 0 ? out : end;
    }
    out.bytes += sent;
    left = left.subspan(sent);
  }
  return out;
}

tls_progress tls_engine::shutdown(int socket) {
  begin(socket, 1);
  int result = SSL_shutdown(ssl_);
  if (result == 0) // ours has left
    result = SSL_shutdown(ssl_);
  if (result == 0)
    return {.needs = tls_progress::need::readable};
  return result == 1 ? tls_progress{} : lacking(result);
}

bool tls_engine::holds_input() const {
  return read_error_ || SSL_has_pending(ssl_) == 1;
}

} // namespace holdfast::net
