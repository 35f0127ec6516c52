#include "net/http/http_connection.hpp"

#include "net/http/connection_exchange.hpp"
#include "net/http/fast_connection.hpp"
#include "net/http/http_target.hpp"
#include "net/http/websocket_session.hpp"
#include "net/peer/peer_tls.hpp"
#include "net/tls/client_authority.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

#include <boost/asio/post.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <utility>

namespace holdfast::net {

namespace http = boost::beast::http;
using asio::redirect_error;
using asio::use_awaitable;

namespace {

/// So a client whose requests do not fit pays little for the attempts.
constexpr unsigned requests_before_fast_path = 4;

void log_failure(const http_head& head, std::string_view text) {
  msg::log_line("http_handler_failed")
      .with("method", head.method_name)
      .with("path", head.path)
      .with("text", text)
      .error();
}

} // namespace

http_response http_shared::error(unsigned status, std::string_view message, const http_head* head) const {
  if (options.make_error) {
    try {
      return options.make_error(status, message, head);
    } catch (const std::exception& error) {
      msg::log_line("http_error_maker_failed").with("text", error.what()).error();
    }
  }
  http_response response;
  response.status = status;
  response.content_type = "text/plain";
  response.body = message;
  return response;
}

http_connection::http_connection(std::shared_ptr<http_shared> shared, tcp::socket socket)
    : place(shared->places), shared_(std::move(shared)), watch_done_(shared_->executor) {
  error_code ec;
  socket.set_option(tcp::no_delay(true), ec);
  if (const auto local = socket.local_endpoint(ec); !ec)
    local_ip_ = local.address().to_string();
  if (const auto remote = socket.remote_endpoint(ec); !ec) {
    peer_ = from_endpoint(remote).text();
    peer_ip_ = remote.address().to_string();
  }
  if (shared_->tls) {
    context_ = shared_->tls->get_at(local_ip_);
    stream_.emplace(std::move(socket), *context_);
    if (shared_->options.http2)
      offer_http2(stream_->native_handle());
    if (shared_->options.client_ca)
      client_authority::request_certificate(stream_->native_handle());
  } else {
    stream_.emplace(std::move(socket));
  }
  in_.reserve(4096);
  close_after_ = shared_->turns.has_value(); // who comes while others are sent away does not stay
  shared_->places.enter(*this, address_owner(peer_ip_));
}

void http_connection::abort() {
  error_code ec;
  if (stream_)
    stream_->next_layer().close(ec);
  if (http2_)
    http2_->abort(false);
  recall();
  mark_gone();
}

void http_connection::give_way() {
  ++shared_->stats.gave_way;
  close_after_ = true; // a request that has just arrived is still answered
  constexpr std::uint16_t try_again_later = 1013;
  if (const auto socket = socket_.lock())
    socket->close_with(try_again_later, "too many connections: evicted for a new client");
  else if (fast_)
    recall();
  else if (between_)
    leave();
  else
    abort();
}

bool http_connection::excuse_delay() {
  error_code ignored;
  if (!idle_ || shut_down_ || close_after_ || shared_->stopping || !stream_ || stream_->next_layer().available(ignored) == 0)
    return false;
  expire_in(shared_->limits().handshake_time);
  return true;
}

bool http_connection::is_newcomer() const {
  const auto grace = shared_->limits().newcomer_time;
  if (handshaking_) // it has a deadline of its own
    return grace.count() > 0;
  return !answered_ && !between_ && shared_->now - new_since_ < grace;
}

bool http_connection::belongs_to(const std::string& user) {
  if (user_ != user)
    user_ = user;
  if (shared_->places.belongs_to(*this, user))
    return true;
  // The connection stays until the refusal is sent.
  ++shared_->stats.refused;
  close_after_ = true;
  return false;
}

void http_connection::leave() {
  if (gone_ || !stream_)
    return;
  deadline_ = std::min(deadline_, shared_->now + shared_->limits().stop_linger);
  error_code ec;
  if (!between_ || watching_ || stream_->next_layer().available(ec) > 0)
    return; // a request is there: its answer will say that the connection closes
  leaving_ = true;
  stream_->next_layer().cancel(ec);
}

void http_connection::mark_gone() {
  gone_ = true;
  const auto callbacks = std::move(gone_callbacks_);
  gone_callbacks_.clear();
  for (const auto& callback : callbacks) {
    try {
      callback();
    } catch (const std::exception& error) {
      msg::log_line("http_callback_failed").with("text", error.what()).error();
    }
  }
}

asio::awaitable<void> http_connection::run() {
  // g++ 12 miscompiles an await inside the branch of an if whose condition awaits: keep them apart.
  const bool ready = co_await handshake();
  if (!ready)
    co_return;
  bool http2 = false;
  if (shared_->options.http2)
    http2 = co_await opens_http2();
  if (http2)
    co_await serve_http2();
  else
    co_await serve();
}

/// The preface tells, because a cleartext connection has no ALPN.
asio::awaitable<bool> http_connection::opens_http2() {
  constexpr std::string_view preface = "PRI * ";
  expire_in(shared_->limits().first_byte_time);
  for (;;) {
    const std::string_view received(static_cast<const char*>(in_.data().data()), in_.size());
    if (received.size() >= preface.size() || !preface.starts_with(received))
      co_return received.starts_with(preface);
    const bool arrived = co_await fill();
    if (!arrived)
      co_return false;
  }
}

asio::awaitable<void> http_connection::serve_http2() {
  http_head origin;
  origin.peer = peer_;
  origin.local_ip = local_ip_;
  origin.certificate = certificate_;
  http2_ = shared_->options.http2(
      {*stream_, std::move(origin), [this](const std::string& user) { return belongs_to(user); },
       [this](bool busy) { busy ? shared_->places.busy(*this) : shared_->places.idle(*this); }});
  idle_ = false;
  no_deadline();
  std::string received(static_cast<const char*>(in_.data().data()), in_.size());
  in_ = {};
  co_await http2_->run(std::move(received));
  http2_.reset();
  co_await linger();
}

asio::awaitable<bool> http_connection::handshake() {
  if (stream_->is_cleartext())
    co_return true;
  expire_in(shared_->limits().handshake_time);
  ++shared_->handshaking;
  handshaking_ = true;
  error_code ec;
  co_await stream_->handshake(tls_stream::server, ec);
  --shared_->handshaking;
  handshaking_ = false;
  new_since_ = std::chrono::steady_clock::now();
  if (ec) {
    ++shared_->stats.handshakes_failed;
    co_return false;
  }
  SSL* ssl = stream_->native_handle();
  if (const auto& authority = shared_->options.client_ca) {
    certificate_ = authority->verify(ssl);
    co_return !gone_;
  }
  // This context asks for a certificate: the caller wanted that for members by its name, so it must prove to be
  // one.
  if ((SSL_get_verify_mode(ssl) & SSL_VERIFY_PEER) != 0) {
    std::string why;
    const auto proven = prove_peer(ssl, peer_ip_, why);
    if (proven)
      why = proven->objection;
    if (!why.empty()) {
      ++shared_->stats.handshakes_failed;
      if (const auto held = shared_->refused_members.allow(peer_ip_, std::chrono::steady_clock::now()))
        msg::log_line("http_member_refused")
            .with("remote", peer_)
            .with("reason", why)
            .with("held_back", *held)
            .warn();
      co_return false;
    }
    peer_node_ = proven->certificate.node_id;
    peer_key_ = proven->certificate.key;
    shared_->places.of_member(*this);
  }
  co_return !gone_;
}

asio::awaitable<void> http_connection::serve() {
  const auto& limits = shared_->limits();
  auto patience = limits.first_byte_time;
  bool first = in_.size() == 0;
  for (unsigned served = 1;; ++served) {
    if (in_.size() > 0) { // it came with the one before: other connections go first
      co_await asio::post(shared_->executor, use_awaitable);
    } else {
      idle_ = true;
      between_ = !std::exchange(first, false);
      expire_in(shared_->stopping ? limits.stop_linger : patience);
      const bool arrived = co_await fill();
      between_ = false;
      if (!arrived && !leaving_)
        co_return;
      if (!arrived)
        break;
    }
    idle_ = false;
    expire_in(limits.header_time);
    if (!co_await read_head())
      break;
    no_deadline();
    shared_->places.busy(*this);
    busy_since_ = shared_->now;
    co_await handle();
    bool closes = upgraded_ || must_close();
    if (!closes && served % requests_before_fast_path == 0)
      closes = co_await take_fast_path();
    shared_->places.idle(*this);
    if (gone_ || upgraded_)
      co_return;
    if (closes)
      break;
    if (in_.size() == 0 && in_.capacity() > limits.header_bytes) // an idle connection keeps no large buffer
      in_.shrink_to_fit();
    const bool soon = shared_->places.stranger(*this) || shared_->places.crowded();
    patience = soon ? std::min(limits.idle_time, limits.short_idle_time) : limits.idle_time;
  }
  co_await linger();
}

/// Reads whatever comes next into in_. False when there is nothing more to come.
asio::awaitable<bool> http_connection::fill() {
  if (gone_)
    co_return false;
  if (watching_) { // watch() reads already, and a TLS stream takes one read at a time
    error_code ignored;
    watch_done_.expires_at(asio::steady_timer::time_point::max());
    co_await watch_done_.async_wait(redirect_error(use_awaitable, ignored));
    co_return !gone_;
  }
  error_code ec;
  const std::size_t room = body_ == body_kind::chunked && !body_done_ ? 64 * 1024 : 4096;
  const auto n = co_await stream_->read_some(in_.prepare(std::max(room, in_.capacity() - in_.size())), ec);
  in_.commit(n);
  if (ec && !leaving_)
    mark_gone();
  co_return !ec;
}

/// True when the handler may run. Otherwise the client is gone or was told what is wrong.
asio::awaitable<bool> http_connection::read_head() {
  const auto& limits = shared_->limits();
  if (!exchange_ || exchange_.use_count() > 1) { // a handler still holds the last one
    exchange_ = std::make_shared<connection_exchange>(shared_->executor);
    exchange_->head_.peer = peer_;
    exchange_->head_.local_ip = local_ip_;
    exchange_->head_.peer_node = peer_node_;
    exchange_->head_.peer_key = peer_key_;
    exchange_->head_.certificate = certificate_;
  }
  auto& head = exchange_->head_;
  parser_.emplace(head, limits.header_bytes, limits.header_count);
  body_ = body_kind::none;
  body_done_ = true;
  answered_ = answers_in_pieces_ = false;
  for (;;) {
    if (!parser_->got_some()) { // empty lines may precede a request (RFC 9112 §2.2)
      const std::string_view unread(static_cast<const char*>(in_.data().data()), in_.size());
      in_.consume(std::min(unread.find_first_not_of("\r\n"), unread.size()));
    }
    error_code ec;
    in_.consume(parser_->put(in_.data(), ec));
    if (parser_->is_header_done())
      break;
    if (ec && ec != http::error::need_more) {
      const unsigned status = ec == http::error::header_limit  ? http_status::request_header_fields_too_large
                              : ec == http::error::bad_version ? http_status::http_version_not_supported
                                                               : http_status::bad_request;
      co_await refuse_head(status, "malformed request: " + ec.message(), nullptr);
      co_return false;
    }
    if (!co_await fill())
      co_return false;
  }
  begin_body();
  if (head.headers.size() > limits.header_count) {
    co_await refuse_head(http_status::request_header_fields_too_large, "too many header fields", &head);
    co_return false;
  }
  if (const auto why = decode_target(head.target, head); !why.empty()) {
    co_await refuse_head(http_status::bad_request, why, &head);
    co_return false;
  }
  if (const auto why = parser_->coding_defect(); !why.empty()) {
    co_await refuse_head(http_status::bad_request, why, &head);
    co_return false;
  }
  co_return true;
}

asio::awaitable<void> http_connection::refuse_head(unsigned status, std::string_view message,
                                                   const http_head* head) {
  ++shared_->stats.bad_requests;
  close_after_ = true;
  auto response = shared_->error(status, message, head);
  // The error maker may have set the header already.
  const bool told = std::any_of(response.headers.begin(), response.headers.end(),
                                [](const auto& header) { return header.first == "Retry-After"; });
  if (status == http_status::service_unavailable && !told)
    response.headers.emplace_back("Retry-After", "1");
  const http_head unknown;
  co_await respond(head != nullptr ? *head : unknown, std::move(response));
}

asio::awaitable<void> http_connection::handle() {
  ++shared_->stats.requests;
  body_error_ = 0;
  exchange_->connection = this;
  bool failed = false;
  std::optional<http_response> cancelled;
  try {
    co_await shared_->handler(exchange_);
  } catch (request_cancelled& thrown) {
    cancelled = std::move(thrown.response);
    close_after_ = true;
  } catch (const std::exception& error) {
    failed = true;
    log_failure(exchange_->head_, error.what());
  } catch (...) {
    failed = true;
    log_failure(exchange_->head_, "not a standard exception");
  }
  exchange_->connection = nullptr;
  body_room_ = {};
  gone_callbacks_.clear();
  if (failed) {
    ++shared_->stats.handler_errors;
    close_after_ = true;
  }
  if (gone_ || upgraded_)
    co_return;
  if (!answered_) {
    const unsigned status = body_error_ != 0 && !failed ? body_error_ : http_status::internal_server_error;
    const std::string text =
        status == http_status::internal_server_error ? std::string("internal error") : body_error_text_;
    auto response = cancelled ? std::move(*cancelled) : shared_->error(status, text, &exchange_->head_);
    co_await respond(exchange_->head_, std::move(response));
  }
  // The next request begins behind the body, so the rest of the body must be read first.
  if (!body_done_ && !must_close() && !gone_)
    close_after_ = !co_await drain_body() || close_after_;
}

/// Decides whether a stopping server closes the connection behind this answer. It runs before the head is
/// written and never later: a client that was not told sends its next request at once, and would lose it.
void http_connection::close_for_stop() {
  close_after_ = close_after_ || shared_->stopping;
  auto& turns = shared_->turns;
  if (!turns || must_close())
    return;
  const auto now = std::chrono::steady_clock::now();
  close_after_ = now >= turns->next;
  if (close_after_)
    turns->next = now + turns->step;
}

bool http_connection::must_close() const {
  if (close_after_ || !parser_ || !parser_->keep_alive())
    return true;
  if (body_done_)
    return false;
  return expect_continue_ || body_ == body_kind::chunked || body_left_ > shared_->limits().drain_bytes;
}

/// Ends the connection so that the last answer arrives. It sends close_notify, then throws away what the
/// client still sends, until the client closes or linger_time is over. Closing at once would reset the
/// connection and could destroy an answer that the client has not read yet.
asio::awaitable<void> http_connection::linger() {
  if (gone_ || !stream_)
    co_return;
  idle_ = true;
  expire_in(leaving_ ? shared_->limits().stop_linger : shared_->limits().linger_time);
  if (error_code ignored; stream_->is_cleartext()) // at once, because the client may read up to the end
    stream_->next_layer().shutdown(tcp::socket::shutdown_send, ignored);
  if (watching_ && !co_await fill())
    co_return;
  shut_down_ = true;
  error_code ec;
  co_await stream_->shutdown(ec);
  auto& socket = stream_->next_layer();
  error_code ignored;
  socket.shutdown(tcp::socket::shutdown_send, ignored);

  std::array<char, 4096> scrap;
  ec = {};
  while (!ec)
    co_await socket.async_read_some(asio::buffer(scrap), redirect_error(use_awaitable, ec));
  socket.close(ignored);
}

void http_connection::on_gone(std::function<void()> callback) {
  gone_callbacks_.push_back(std::move(callback));
  if (gone_)
    mark_gone();
  else
    watch();
}

/// Reads ahead while a handler takes its time, because that is the only way to learn that the client left.
/// Bytes that arrive belong to the next pipelined request and are kept. When they would fill a whole head,
/// the watch rests.
void http_connection::watch() {
  if (watching_ || gone_ || !stream_ || in_.size() > shared_->limits().header_bytes)
    return;
  watching_ = true;
  // Most clients that wait send nothing more.
  constexpr std::size_t waiting_room = 256;
  constexpr std::size_t busy_room = 4096;
  ahead_.resize(in_.size() == 0 ? waiting_room : busy_room);
  stream_->async_read_some(asio::buffer(ahead_), [self = shared_from_this()](error_code ec, std::size_t n) {
    self->watching_ = false;
    self->in_.commit(asio::buffer_copy(self->in_.prepare(n), asio::buffer(self->ahead_, n)));
    // Without TLS, a client may close its sending side and still read the response.
    // Beside gRPC that cancels the call, as it does in Go's servers.
    const bool half_closed = ec == asio::error::eof && !self->context_ && !self->shared_->options.http2;
    if (ec && !half_closed)
      self->mark_gone();
    else if (!ec && !self->gone_callbacks_.empty())
      self->watch();
    self->watch_done_.cancel();
  });
}

} // namespace holdfast::net
