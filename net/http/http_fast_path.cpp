// How a connection gets onto the fast path and back (fast_session.hpp). The server counts it as busy with one request meanwhile.
#include "net/http/connection_exchange.hpp"
#include "net/http/fast_connection.hpp"
#include "net/http/http_connection.hpp"

#include <boost/asio/co_spawn.hpp>

#include <utility>

namespace holdfast::net {

void http_connection::recall() {
  if (fast_)
    fast_->recall();
}

/// True when the connection closes now: its last answer has said so, or it is idle and has to give way.
asio::awaitable<bool> http_connection::take_fast_path() {
  const auto& make = shared_->options.fast_path;
  answered_ = false;
  for (bool steady = false; make && shared_->offers_fast_path;) {
    if (gone_ || watching_ || !body_done_ || must_close() || exchange_.use_count() > 1)
      break;
    const auto session = make(exchange_->head_, steady);
    if (!session)
      break;
    steady = co_await serve_fast(*session);
    if (!steady)
      break;
  }
  const bool closes = answered_ ? must_close() : close_after_ && in_.size() == 0;
  co_return closes;
}

/// True when the session has run to its end.
asio::awaitable<bool> http_connection::serve_fast(fast_session& session) {
  const auto loop = session.executor();
  const bool elsewhere = loop != shared_->executor;
  auto& head = exchange_->head_;
  if (elsewhere)
    stream_->move_to(loop);
  fast_ = std::make_shared<fast_connection>(
      connection_parts{std::move(*stream_), std::move(in_), std::exchange(out_, {}), std::move(head)},
      session, shared_->limits().header_count, shared_->date, shared_->fast_requests);
  stream_.reset();
  auto run = fast_->run();
  if (elsewhere)
    run = asio::co_spawn(loop, std::move(run), asio::use_awaitable);
  auto outcome = co_await std::move(run);
  auto parts = std::exchange(fast_, nullptr)->give_back();
  stream_.emplace(std::move(parts.stream));
  in_ = std::move(parts.in);
  out_ = std::move(parts.out);
  head = std::move(parts.head);
  if (elsewhere)
    stream_->move_to(shared_->executor);
  if (gone_ || outcome.lost) {
    abort();
  } else if (outcome.unsent) {
    answers_in_pieces_ = false;
    co_await respond(head, std::move(*outcome.unsent));
  } else if (!out_.empty()) {
    co_await write_out();
  }
  co_return outcome.steady;
}

} // namespace holdfast::net
