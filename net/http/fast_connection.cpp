#include "net/http/fast_connection.hpp"

#include "net/http/http_target.hpp"
#include "net/http/http_wire.hpp"
#include "net/http/request_parser.hpp"

#include <boost/asio/post.hpp>
#include <boost/beast/http/error.hpp>

#include <stdexcept>
#include <utility>

namespace holdfast::net {

namespace {

/// Then the session ends, so the date of its answers is a second old at most.
constexpr unsigned ticks_a_session = 10;
/// A request that comes in more pieces is left to the server, which does not parse it anew for each.
constexpr unsigned most_request_pieces = 4;

} // namespace

fast_connection::fast_connection(connection_parts lent, fast_session& session, std::size_t most_fields,
                                 std::string date, std::atomic<std::uint64_t>& requests)
    : parts_(std::move(lent)), session_(session), executor_(session.executor()), most_fields_(most_fields),
      date_(std::move(date)), requests_(requests) {}

void fast_connection::misused() {
  throw std::logic_error("a route that needs its connection was run on the fast path");
}

void fast_connection::recall() {
  if (!recalled_.exchange(true))
    asio::post(executor_, [self = shared_from_this()] { self->end_wait(); });
}

void fast_connection::end_wait() {
  error_code ignored;
  if (waiting_)
    parts_.stream.next_layer().cancel(ignored);
}

void fast_connection::watch_time() {
  timer_->expires_after(idle_time);
  timer_->async_wait([self = shared_from_this()](const error_code& failed) {
    if (failed || !self->timer_)
      return;
    ++self->ticks_;
    const bool none_answered = std::exchange(self->answered_at_tick_, self->answered_) == self->answered_;
    self->idle_ = self->idle_ || (none_answered && self->waiting_);
    if (self->idle_ || self->recalled_)
      self->end_wait();
    self->watch_time();
  });
}

/// Consumes nothing. The server finds the same defects in an unfit request, and words them.
fast_connection::arrival fast_connection::look() {
  if (parts_.in.size() == 0)
    return arrival::in_part;
  auto& head = parts_.head;
  request_parser parser(head, largest, most_fields_);
  error_code ec;
  head_bytes_ = parser.put(parts_.in.data(), ec);
  if (!parser.is_header_done())
    return ec == boost::beast::http::error::need_more ? arrival::in_part : arrival::unfit;
  const bool plain = !ec && parser.version() == 11 && parser.keep_alive() && !parser.chunked() &&
                     parser.coding_defect().empty() && !parser.expects_continue() && !head.wants_websocket &&
                     head.method != http_method::head;
  if (!plain || head.headers.size() > most_fields_ || head.content_length.value_or(0) >= largest ||
      !decode_target(head.target, head).empty())
    return arrival::unfit;
  body_bytes_ = head.content_length.value_or(0);
  return parts_.in.size() >= head_bytes_ + body_bytes_ ? arrival::whole : arrival::in_part;
}

/// False: the server must finish the answer.
bool fast_connection::send(http_response& answer) {
  const auto text = answer.text();
  if (recalled_ || text.size() >= counted_answer) {
    outcome_.unsent = std::move(answer);
    return false;
  }
  const bool sized = carries_body(answer.status);
  auto& out = parts_.out;
  append_head(out, {.status = answer.status,
                    .content_type = answer.content_type,
                    .headers = &answer.headers,
                    .length = text.size(),
                    .framing = sized ? body_framing::sized : body_framing::none,
                    .date = date_});
  if (sized)
    out += text;
  error_code ec;
  out.erase(0, parts_.stream.write_now(asio::buffer(out), ec));
  outcome_.lost = ec.failed();
  return out.empty();
}

asio::awaitable<fast_connection::outcome> fast_connection::run() {
  constexpr std::size_t read_room = 4096;
  const std::shared_ptr<http_exchange> self = shared_from_this();
  timer_.emplace(executor_);
  const std::shared_ptr<void> end_timer(nullptr, [this](void*) { timer_.reset(); }); // however this ends
  watch_time();
  for (unsigned pieces = 0; !recalled_ && !idle_ && !outcome_.steady && !outcome_.lost;) {
    const auto came = look();
    if (came == arrival::unfit || (came == arrival::in_part && ++pieces > most_request_pieces))
      break;
    if (came == arrival::in_part) {
      error_code ec;
      waiting_ = true;
      const auto bytes = co_await parts_.stream.read_some(parts_.in.prepare(read_room), ec);
      waiting_ = false;
      parts_.in.commit(bytes);
      outcome_.lost = ec && ec != asio::error::operation_aborted;
      continue;
    }
    if (pieces == 0) // it came with the one before: other connections go first
      co_await asio::post(executor_, asio::use_awaitable);
    pieces = 0;
    const std::string_view body(static_cast<const char*>(parts_.in.data().data()) + head_bytes_, body_bytes_);
    auto answer = co_await session_.answer(self, body);
    if (!answer)
      break;
    parts_.in.consume(head_bytes_ + body_bytes_);
    requests_.fetch_add(1, std::memory_order_relaxed);
    ++answered_;
    if (!send(*answer))
      break;
    outcome_.steady = answered_ >= session_.most_requests() || ticks_ >= ticks_a_session;
  }
  co_return std::move(outcome_);
}

} // namespace holdfast::net
