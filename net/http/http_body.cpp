// Bodies in and answers out: the part of a connection that handlers drive.
#include "net/http/http_connection.hpp"
#include "net/http/websocket_session.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>
#include <cassert>

namespace holdfast::net {

namespace http = boost::beast::http;

namespace {

/// Answers up to this size go out together with their head, copied into one buffer; larger ones, and those
/// that others hold too, are not copied.
constexpr std::size_t copied_body = 256 * 1024;
/// Capacity of the output buffer that is kept from answer to answer.
constexpr std::size_t kept_buffer = 64 * 1024;

} // namespace

void http_connection::begin_body() {
  parser_->eager(true);
  body_left_ = 0;
  if (parser_->chunked()) {
    body_ = body_kind::chunked;
  } else if (const auto length = parser_->content_length(); length && *length > 0) {
    body_ = body_kind::sized;
    body_left_ = *length;
  }
  body_done_ = body_ == body_kind::none;
  expect_continue_ = !body_done_ && parser_->expects_continue();
}

void http_connection::fail_body(unsigned status, std::string_view message) {
  close_after_ = true;
  // The first error is the cause of later ones, so it is the one to tell.
  if (body_error_ == 0) {
    body_error_ = status;
    body_error_text_ = message;
  }
}

asio::awaitable<bool> http_connection::continue_if_expected() {
  if (!expect_continue_ || answered_)
    co_return true;
  expect_continue_ = false;
  append_continue(out_);
  co_return co_await write_out();
}

std::size_t http_connection::take_buffered(std::span<std::byte> into) {
  const auto n = asio::buffer_copy(asio::buffer(into.data(), into.size()), in_.data());
  in_.consume(n);
  return n;
}

asio::awaitable<std::optional<std::size_t>> http_connection::read_some(std::span<std::byte> into) {
  if (body_done_ || into.empty())
    co_return body_error_ == 0 ? std::optional<std::size_t>(0) : std::nullopt;
  if (gone_ || body_error_ != 0 || !co_await continue_if_expected())
    co_return std::nullopt;
  expire_in(shared_->limits().body_idle_time);
  const auto n = body_ == body_kind::sized ? co_await read_sized(into) : co_await read_chunked(into);
  no_deadline();
  co_return n;
}

asio::awaitable<std::optional<std::size_t>> http_connection::read_sized(std::span<std::byte> into) {
  into = into.first(std::min<std::size_t>(into.size(), body_left_));
  // watch() may be reading already, and fill() waits for it.
  if (in_.size() == 0 && watching_ && !co_await fill())
    co_return std::nullopt;
  std::size_t n = 0;
  if (in_.size() > 0) {
    n = take_buffered(into);
  } else {
    error_code ec;
    n = co_await stream_->read_some(asio::buffer(into.data(), into.size()), ec);
    if (ec && n == 0) {
      mark_gone();
      co_return std::nullopt;
    }
  }
  body_left_ -= n;
  body_done_ = body_left_ == 0;
  co_return n;
}

asio::awaitable<std::optional<std::size_t>> http_connection::read_chunked(std::span<std::byte> into) {
  for (;;) {
    parser_->room = into;
    if (in_.size() > 0 && !parser_->is_done()) {
      error_code ec;
      in_.consume(parser_->put(in_.data(), ec));
      if (ec && ec != http::error::need_more && ec != http::error::need_buffer) {
        fail_body(http_status::bad_request, "malformed chunked body: " + ec.message());
        co_return std::nullopt;
      }
    }
    const auto n = into.size() - parser_->room.size();
    body_done_ = parser_->is_done();
    if (n > 0 || body_done_)
      co_return n;
    if (in_.size() > shared_->limits().header_bytes) { // a chunk head or trailer without an end
      fail_body(http_status::bad_request, "malformed chunked body");
      co_return std::nullopt;
    }
    if (!co_await fill())
      co_return std::nullopt;
  }
}

asio::awaitable<std::optional<std::string>> http_connection::read_body(std::size_t limit) {
  if (body_ == body_kind::sized && body_left_ > limit) {
    fail_body(http_status::content_too_large, "the body has more than " + std::to_string(limit) + " bytes");
    co_return std::nullopt;
  }
  std::string body;
  if (body_ == body_kind::sized && in_.size() >= body_left_) { // the usual case: all here already
    body.resize(body_left_);
    take_buffered(std::as_writable_bytes(std::span(body)));
    body_left_ = 0;
    body_done_ = true;
    co_return body;
  }
  const auto end = std::chrono::steady_clock::now() + shared_->limits().read_body_time;
  while (!body_done_) {
    // The buffer grows with what has arrived. An announced length alone costs no memory.
    const auto have = body.size();
    auto room = std::clamp<std::size_t>(have, 4096, 1024 * 1024);
    if (body_ == body_kind::sized)
      room = std::min<std::size_t>(room, body_left_);
    if (body_room_ && !body_room_(have + room)) {
      fail_body(http_status::service_unavailable, "too many large bodies at once; try again");
      co_return std::nullopt;
    }
    body.resize(have + room);
    const auto n = co_await read_some(std::as_writable_bytes(std::span(body)).subspan(have));
    body.resize(have + n.value_or(0));
    if (!n)
      co_return std::nullopt;
    if (body.size() > limit) {
      fail_body(http_status::content_too_large, "the body has more than " + std::to_string(limit) + " bytes");
      co_return std::nullopt;
    }
    if (!body_done_ && std::chrono::steady_clock::now() > end) {
      fail_body(http_status::request_timeout, "the body took too long");
      co_return std::nullopt;
    }
  }
  co_return body;
}

/// Throws away what the handler did not read, so that the next request can follow. False: it is too much.
asio::awaitable<bool> http_connection::drain_body() {
  std::array<std::byte, 4096> scrap;
  std::size_t total = 0;
  while (!body_done_) {
    const auto n = co_await read_some(scrap);
    if (!n)
      co_return false;
    total += *n;
    if (total > shared_->limits().drain_bytes)
      co_return false;
  }
  co_return true;
}

asio::awaitable<bool> http_connection::write_out() {
  bool fine = co_await write_all(out_);
  out_.clear();
  if (out_.capacity() > kept_buffer)
    out_.shrink_to_fit();
  co_return fine;
}

/// Writes all, as slowly as the limits allow. The deadline moves with the bytes taken, so a client that takes
/// one now and then cannot hold an answer for ever.
asio::awaitable<bool> http_connection::write_all(std::string_view bytes) {
  const auto& limits = shared_->limits();
  const auto end = std::chrono::steady_clock::now() + limits.write_time;
  const auto size = bytes.size();
  while (!bytes.empty()) {
    if (gone_ || !stream_)
      co_return false;
    deadline_ = end + std::chrono::milliseconds((size - bytes.size()) * 1'000 / limits.answer_rate);
    error_code ec;
    const auto left = asio::buffer(bytes.data(), bytes.size());
    auto n = size < counted_answer && !answers_in_pieces_ ? stream_->write_now(left, ec) : 0;
    if (n == 0 && !ec)
      n = co_await stream_->write_some(left, ec);
    no_deadline();
    if (ec) {
      abort();
      co_return false;
    }
    bytes.remove_prefix(n);
  }
  co_return true;
}

void http_connection::start_answer(std::string& out, const http_response& response, std::uint64_t length,
                                   body_framing framing) {
  answered_ = true;
  answer_head line;
  line.status = response.status;
  line.content_type = response.content_type;
  line.headers = &response.headers;
  line.length = length;
  line.framing = framing;
  line.version = parser_ && parser_->is_header_done() ? parser_->version() : 11;
  const bool handler_closes = std::ranges::any_of(response.headers, [](const auto& field) {
    return field.first == "Connection" && field.second == "close";
  });
  if (handler_closes)
    close_after_ = shared_->has_single_use_clients = true;
  close_for_stop();
  line.close = must_close();
  line.date = shared_->date;
  append_head(out, line);
}

/// RFC 9110 §15.2: HTTP/1.0 knows no interim answers.
asio::awaitable<void>
http_connection::respond_interim(unsigned status, std::vector<std::pair<std::string, std::string>> headers) {
  if (answered_ || upgraded_ || gone_ || parser_->version() < 11)
    co_return;
  answer_head line;
  line.status = status;
  line.headers = &headers;
  line.framing = body_framing::none;
  append_head(out_, line);
  co_await write_out();
}

asio::awaitable<void> http_connection::respond(const http_head& head, http_response response) {
  if (answered_ || upgraded_) {
    msg::log_line("http_answered_twice").with("path", head.path).error();
    co_return;
  }
  const bool with_body = carries_body(response.status) && head.method != http_method::head;
  byte_budget::share unread; // held until the last byte is written, as the whole answer is
  if (const auto size = response.text().size(); with_body && size >= counted_answer) {
    unread = byte_budget::share(shared_->unread, user_.empty() ? peer_ip_ : user_);
    if (!unread.resize(size))
      response = unread_refusal(head);
  }
  const auto text = response.text();
  const bool sized = carries_body(response.status);
  start_answer(out_, response, text.size(), sized ? body_framing::sized : body_framing::none);
  const bool together = text.size() <= (response.shared ? counted_answer : copied_body);
  if (with_body && together)
    out_ += text;
  const bool written = co_await write_out();
  if (written && with_body && !together)
    co_await write_all(text);
}

/// The short answer that replaces one for which there is no room.
http_response http_connection::unread_refusal(const http_head& head) const {
  const std::string why = "too many responses are waiting for slow clients";
  if (head.method == http_method::get)
    return shared_->error(http_status::service_unavailable,
                          why + ": read them or close those connections, then try again", &head);
  const auto text =
      "The outcome is not known: the change may have been made, but its response was dropped, because " +
      why + ". Read before writing again";
  return shared_->error(http_status::gateway_timeout, text, &head);
}

asio::awaitable<void> http_connection::respond_stream(const http_head& head, http_response response,
                                                      std::optional<std::uint64_t> length,
                                                      std::function<asio::awaitable<std::string>()> next) {
  if (answered_ || upgraded_) {
    msg::log_line("http_answered_twice").with("path", head.path).error();
    co_return;
  }
  auto framing = length ? body_framing::sized : body_framing::chunked;
  if (!carries_body(response.status)) {
    framing = body_framing::none;
  } else if (!length && parser_->version() < 11) {
    // HTTP/1.0 knows no chunks, so the end of the connection ends the body.
    framing = body_framing::until_close;
    close_after_ = true;
  }
  if (framing == body_framing::none || head.method == http_method::head) {
    start_answer(out_, response, length.value_or(0), framing);
    co_await write_out();
    co_return;
  }
  answers_in_pieces_ = true;
  std::uint64_t sent = 0;
  for (;;) {
    // The head leaves together with the first piece. If making that piece throws, a proper error can still be
    // sent.
    const std::string piece = co_await next();
    if (!answered_)
      start_answer(out_, response, length.value_or(0), framing);
    if (length && sent + piece.size() > *length)
      break;
    sent += piece.size();
    const bool chunked = framing == body_framing::chunked;
    const bool copied = piece.size() <= counted_answer;
    if (chunked && copied)
      append_chunk(out_, piece);
    else if (chunked)
      append_chunk_head(out_, piece.size());
    else if (copied)
      out_ += piece;
    bool fine = co_await write_out();
    if (fine && !copied)
      fine = co_await write_all(piece);
    if (fine && !copied && chunked) {
      append_chunk_end(out_);
      fine = co_await write_out();
    }
    if (!fine || piece.empty())
      break;
  }
  if (length && sent != *length && !gone_) { // the client must see that this is not the whole
    msg::log_line("http_short_stream")
        .with("path", head.path)
        .with("sent", sent)
        .with("announced", *length)
        .error();
    abort();
  }
}

asio::awaitable<bool> http_connection::write_file(const body_part& part) {
  const auto& limits = shared_->limits();
  const auto end = std::chrono::steady_clock::now() + limits.write_time;
  for (std::size_t sent = 0; sent < part.size && !gone_;) {
    deadline_ = end + std::chrono::milliseconds(sent * 1'000 / limits.answer_rate);
    error_code ec;
    sent += co_await stream_->send_file(*part.file, part.offset + sent, part.size - sent, ec);
    no_deadline();
    if (ec)
      abort();
  }
  co_return !gone_;
}

asio::awaitable<void> http_connection::respond_parts(http_response response, std::uint64_t length,
                                                     std::function<asio::awaitable<body_part>()> next) {
  assert(!answered_ && stream_->is_cleartext() && length > 0);
  answers_in_pieces_ = true;
  for (auto left = length; left > 0 && !gone_;) {
    const auto part = co_await next(); // if the first call throws, an error can still be sent
    const auto size = part.file ? part.size : part.bytes.size();
    if (size == 0 || size > left)
      throw std::logic_error("the parts of a response do not have its length");
    if (!answered_) {
      start_answer(out_, response, length, body_framing::sized);
      co_await write_out();
    }
    if (part.file)
      co_await write_file(part);
    else
      co_await write_all(part.bytes);
    left -= size;
  }
}

asio::awaitable<std::shared_ptr<websocket>> http_connection::upgrade(const http_head& head) {
  // Bytes that were read ahead cannot be handed to the websocket.
  if (answered_ || upgraded_ || gone_ || !head.wants_websocket || watching_ || in_.size() > 0)
    co_return nullptr;
  if (const auto defect = upgrade_defect(head); !defect.empty()) {
    http_response refused = shared_->error(http_status::bad_request, std::string(defect), &head);
    refused.headers.emplace_back("Sec-WebSocket-Version", "13"); // RFC 6455 §4.4
    co_await respond(head, std::move(refused));
    co_return nullptr;
  }
  upgraded_ = true;
  const auto& limits = shared_->limits();
  websocket_limits bounds;
  bounds.message = limits.websocket_message;
  bounds.queue = limits.websocket_queue;
  bounds.stall = limits.websocket_stall;
  bounds.idle = limits.websocket_idle;
  bounds.part_time = limits.write_time;
  bounds.close_time = limits.linger_time;
  auto session = std::make_shared<websocket_session>(std::move(*stream_), context_,
                                                     websocket_frames::role::server, bounds, shared_->events);
  stream_.reset();
  socket_ = session;
  shared_->sockets.push_back(session);
  std::string answer;
  append_upgrade(answer, websocket_accept(head.header("sec-websocket-key")));
  session->open(std::move(answer), {});
  in_.shrink_to_fit();
  out_.shrink_to_fit();
  co_return session;
}

} // namespace holdfast::net
