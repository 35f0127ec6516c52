#include "net/http/websocket_session.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::net {

using asio::redirect_error;
using asio::use_awaitable;

namespace {

constexpr std::uint16_t normal_closure = 1000; // RFC 6455 §7.4.1
constexpr std::size_t longest_goodbye = 120;   // RFC 6455 §5.5: a control frame carries at most 125 bytes
/// Most websockets wait most of the time, with this much room. Who sends more gets the larger one.
constexpr std::size_t waiting_room = 512;
constexpr std::size_t busy_room = 16 * 1024;
constexpr std::size_t gathered_bytes = 8 * 1024;

} // namespace

websocket_session::websocket_session(tls_stream&& stream, tls_context_ptr context,
                                     websocket_frames::role side, const websocket_limits& limits,
                                     std::shared_ptr<unread_texts> unread)
    : line(std::move(unread)), context_(std::move(context)), limits_(limits), stream_(std::move(stream)),
      frames_(side, limits.message), silence_(stream_.get_executor()), force_(stream_.get_executor()),
      calm_(stream_.get_executor()), taken_(stream_.get_executor()), room_(waiting_room) {}

websocket_session::~websocket_session() {
  abort();
}

void websocket_session::abort() {
  dead_ = true;
  clear();
  for (auto* timer : {&silence_, &force_, &calm_, &taken_})
    timer->cancel();
  error_code ec;
  stream_.next_layer().close(ec);
}

void websocket_session::open(std::string answer, std::string ahead) {
  ahead_ = std::move(ahead);
  watch_silence();
  out_ = std::move(answer);
  if (!out_.empty())
    write();
}

/// A ping asks whoever was silent for half the idle time.
void websocket_session::watch_silence() {
  // From the ping, because this process may itself have been blocked or paused until then.
  silence_.expires_at((asked_ ? clock::now() : heard_at_) + limits_.idle / 2);
  silence_.async_wait([weak = weak_from_this()](error_code ec) {
    const auto self = weak.lock();
    if (ec || !self || self->dead_)
      return;
    const auto silent = clock::now() - self->heard_at_;
    if (self->asked_ && silent >= self->limits_.idle)
      return self->abort();
    if (silent >= self->limits_.idle / 2 && !std::exchange(self->asked_, true)) {
      self->frames_.ping();
      self->pump();
    }
    self->watch_silence();
  });
}

asio::awaitable<void> websocket_session::read_more() {
  const auto room = room_ + frames_.awaited();
  ahead_ = std::string(room, '\0');
  error_code ec;
  const auto count = co_await stream_.read_some(asio::buffer(ahead_), ec);
  room_ = count == room ? busy_room : waiting_room;
  ahead_.resize(count);
  if (ec)
    abort();
}

/// The rest of a long frame, and so little beyond it that pings are answered before more is taken.
void websocket_session::feed_frames() {
  const auto some = std::string_view(ahead_).substr(0, frames_.awaited() + websocket_frames::most_taken);
  for (std::size_t at = 0; at < some.size() && !frames_.ended(); at += websocket_frames::most_taken)
    frames_.take(some.substr(at, websocket_frames::most_taken));
  ahead_.erase(0, some.size());
}

/// The next part of a message; nothing: no more comes.
asio::awaitable<std::optional<websocket_frames::part>> websocket_session::next() {
  const auto self = shared_from_this();
  if (reading_)
    co_return std::nullopt; // closed, and what still comes is discarded
  reading_ = true;
  auto part = frames_.next_part();
  while (!part && !dead_ && !frames_.ended()) {
    if (frames_.answers_wait() && writing_) { // who sends pings must also read
      calm_.expires_at(clock::time_point::max());
      error_code ec;
      co_await calm_.async_wait(redirect_error(use_awaitable, ec));
      continue;
    }
    if (ahead_.empty())
      co_await read_more();
    if (ahead_.empty())
      continue;
    heard_at_ = clock::now();
    asked_ = false;
    feed_frames();
    if (frames_.ended())
      end_soon();
    pump(); // pongs, and the answer to a close frame
    part = frames_.next_part();
  }
  reading_ = false;
  co_return part;
}

asio::awaitable<std::optional<std::string>> websocket_session::receive() {
  std::string message;
  for (bool last = false; !last;) {
    auto part = co_await next();
    if (!part)
      co_return std::nullopt;
    last = part->last;
    if (message.empty())
      message = std::move(part->text);
    else
      message += part->text;
  }
  co_return message;
}

asio::awaitable<std::optional<websocket_part>> websocket_session::receive_part() {
  auto part = co_await next();
  if (!part)
    co_return std::nullopt;
  part_ = std::move(part->text);
  co_return websocket_part{part_, part->last, part->binary};
}

asio::awaitable<bool> websocket_session::send_part(websocket_part part) {
  const auto self = shared_from_this();
  if (dead_ || closing_ || part_waits_)
    co_return false;
  part_waits_ = true;
  frames_.send(part.text, part.last, part.binary);
  taken_.expires_after(limits_.part_time);
  pump();
  if (part_waits_) {
    error_code ec;
    co_await taken_.async_wait(redirect_error(use_awaitable, ec));
  }
  if (part_waits_)
    abort();
  co_return !dead_;
}

bool websocket_session::send(std::string text) {
  return share(std::make_shared<const std::string>(std::move(text)));
}

bool websocket_session::share(std::shared_ptr<const std::string> text) {
  if (dead_ || closing_)
    return false;
  if (bytes() + text->size() > limits_.queue && (writing_ ? clock::now() - write_began_ : clock::duration()) >= limits_.stall)
    return false;
  push(std::move(text));
  pump();
  return !dead_;
}

/// Writes until there is nothing to say.
void websocket_session::pump() {
  while (!writing_ && !dead_) {
    give_next();
    out_.clear();
    frames_.fill(out_);
    gather();
    if (!out_.empty())
      return write();
    if (drop_sent())
      continue;
    out_.shrink_to_fit();
    if (frames_.closed() && frames_.ended() && !std::exchange(leaving_, true))
      asio::co_spawn(stream_.get_executor(), leave(), asio::detached);
    else if (frames_.closed() && !frames_.ended() && !reading_)
      asio::co_spawn(stream_.get_executor(), discard(), asio::detached);
    return;
  }
}

/// Short texts that wait leave together, for each write costs a TLS record and a system call. The last of them stays in the line
/// until it is written.
void websocket_session::gather() {
  while (from_line_ && !frames_.sending() && !part_waits_ && out_.size() < gathered_bytes &&
         bytes() > front()->size()) {
    drop_sent();
    give_next();
    frames_.fill(out_);
  }
}

/// The close frame goes out behind all texts.
void websocket_session::give_next() {
  if (frames_.sending() || part_waits_)
    return;
  if (!empty()) {
    from_line_ = true;
    frames_.send(*front(), true);
  } else if (closing_ && !frames_.closed()) {
    frames_.close(close_code_, close_reason_);
  }
}

/// Lets go of a text that was written to its end. False: there was none.
bool websocket_session::drop_sent() {
  if (frames_.sending())
    return false;
  if (std::exchange(from_line_, false)) {
    pop();
    return true;
  }
  taken_.cancel();
  return std::exchange(part_waits_, false);
}

void websocket_session::write() {
  writing_ = true;
  write_began_ = clock::now();
  const auto rest = asio::buffer(std::as_const(out_)) + written_;
  stream_.async_write_some(rest, [self = shared_from_this()](error_code ec, std::size_t count) {
    self->writing_ = false;
    if (ec || self->dead_)
      return self->abort();
    self->written_ += count;
    if (self->written_ < self->out_.size())
      return self->write();
    self->written_ = 0;
    self->calm_.cancel();
    self->drop_sent();
    self->pump();
  });
}

void websocket_session::close(std::string_view why) {
  close_with(normal_closure, why);
}

void websocket_session::close_with(std::uint16_t code, std::string_view why) {
  if (dead_ || closing_)
    return;
  closing_ = true;
  close_code_ = code;
  close_reason_ = why.substr(0, longest_goodbye);
  end_soon();
  pump();
}

void websocket_session::end_soon() {
  force_.expires_after(limits_.close_time);
  force_.async_wait([weak = weak_from_this()](error_code ec) {
    if (const auto self = weak.lock(); self && !ec)
      self->abort();
  });
}

/// After our close frame: somebody must hear that of the other side.
asio::awaitable<void> websocket_session::discard() {
  const auto self = shared_from_this();
  for (bool more = true; more;) {
    const auto part = co_await next();
    more = part.has_value();
  }
}

/// After both close frames.
asio::awaitable<void> websocket_session::leave() {
  const auto self = shared_from_this();
  error_code ec;
  co_await stream_.shutdown(ec);
  abort();
}

} // namespace holdfast::net
