#include "actors/etcd/transport.hpp"

#include "net/tls/tls_stream.hpp"
#include "util/http_status.hpp"

namespace holdfast::etcd {

namespace {

/// Stands for a session on another loop towards the server, which keeps the connection limits.
class moved_session final : public net::http2_session, public std::enable_shared_from_this<moved_session> {
public:
  moved_session(port_ptr port, net::http2_connection connection)
      : port_(std::move(port)), loop_(port_->loops->choose()), connection_(std::move(connection)) {}

  runtime::task run(std::string received) override {
    const std::pair held(port_->loops->life.lock(), loop_.clients);
    const auto stream = std::make_shared<net::tls_stream>(std::move(connection_.stream));
    const boost::asio::any_io_executor there = loop_.context.get_executor();
    stream->move_to(there);
    // The session also owns the stream through this, in case that it ends with an exception.
    const auto on_first = [stream, &first = port_->loops->first_loop,
                           self = weak_from_this()](const auto& action) {
      boost::asio::post(first, [self, action] {
        if (const auto alive = self.lock())
          action(*alive);
      });
    };
    const auto belongs_to = [on_first](const std::string& user) {
      on_first([user](moved_session& self) {
        if (!self.connection_.belongs_to(user))
          self.drain();
      });
      return true;
    };
    const auto set_busy = [on_first](bool busy) {
      on_first([busy](moved_session& self) { self.connection_.set_busy(busy); });
    };
    session_ = make_http2_session(port_, loop_, {*stream, connection_.origin, belongs_to, set_busy});
    auto running = runtime::run_on(there, session_->run(std::move(received)));
    co_await std::move(running);
    stream->move_to(port_->loops->first_loop.get_executor());
    connection_.stream = std::move(*stream);
  }

  void drain() override {
    if (session_ && !std::exchange(draining_, true))
      boost::asio::post(loop_.context, [session = session_] { session->drain(); });
  }

  void abort(bool reset) override {
    if (session_)
      boost::asio::post(loop_.context, [session = session_, reset] { session->abort(reset); });
  }

private:
  port_ptr port_;
  io_loop& loop_;
  net::http2_connection connection_;
  std::shared_ptr<net::http2_session> session_;
  bool draining_ = false;
};

/// The first request loop has the exchange, and waits while the call's loop prepares each step of the response.
class http1_call final : public rpc, public std::enable_shared_from_this<http1_call> {
public:
  http1_call(const port_state& port, const std::shared_ptr<net::http_exchange>& exchange)
      : rpc(port.origin_of(exchange->head())), loops_(port.loops), loop_(loops_->choose()),
        exchange_(exchange) {}

  runtime::task serve(net::http_exchange& exchange) {
    const std::pair held(loops_->life.lock(), loop_.clients);
    const std::shared_ptr<void> closes(nullptr, [this](void*) { post(&http1_call::leave); });
    const auto length = exchange.head().content_length;
    if (route() && length && *length <= limits::anonymous_request) // saves two changes of the thread
      co_await read_body(exchange, limits::anonymous_request);
    co_await advance();
    if (step_.body_limit != 0) {
      exchange.guard_body(
          [this, &memory = body_share_.emplace(loops_->budgets.requests, user())](std::size_t bytes) {
            body_fits_ = bytes <= client_budgets::free_bytes || memory.resize(bytes);
            return body_fits_;
          });
      co_await read_body(exchange, step_.body_limit);
      co_await advance();
    }
    net::http_response response;
    response.status = step_.status;
    response.content_type = content_type();
    std::function<boost::asio::awaitable<std::string>()> next = [this] { return next_piece(); };
    if (step_.is_last)
      response.body = std::move(step_.output);
    auto responding = step_.is_last
                          ? exchange.respond(std::move(response))
                          : exchange.respond_stream(std::move(response), std::nullopt, std::move(next));
    co_await std::move(responding);
  }

private:
  struct step {
    std::string output{};
    bool is_last = false;
    unsigned status = http_status::ok;
    std::size_t body_limit = 0; ///< not 0: the body is needed first
  };

  void post(void (http1_call::*action)()) {
    boost::asio::post(loop_.context, [self = shared_from_this(), action] { ((*self).*action)(); });
  }
  runtime::task advance() { return runtime::run_on(loop_.context.get_executor(), prepare_step()); }

  runtime::task read_body(net::http_exchange& exchange, std::size_t limit) {
    body_ = co_await exchange.read_body(limit);
    body_read_ = true;
    if (body_ && what->is_long())
      exchange.on_gone([this] { post(&http1_call::leave); });
  }

  /// Empty at the end of the stream.
  boost::asio::awaitable<std::string> next_piece() {
    if (step_.output.empty())
      co_await advance();
    co_return std::exchange(step_.output, std::string());
  }

  // The rest runs on the call's loop.

  /// The previous output counts as unsent until this is called again.
  runtime::task prepare_step() {
    mark_sent(std::exchange(taken_, 0));
    if (body_read_ && !std::exchange(body_added_, true))
      add_body();
    if (!registration_ && !is_over()) {
      registration_ = loop_.on_stop([this] { drain(); });
      loops_->start(loop_, shared_from_this());
    }
    while (unsent().empty() && !is_over() && (body_read_ || !body_wanted_))
      co_await changed(version(), runtime::clock::time_point::max());
    taken_ = unsent().size();
    step_ = {std::string(unsent()), is_over()};
    if (result() && !has_responded())
      step_.status = http_status_of(result()->number);
    if (taken_ == 0 && !is_over())
      step_.body_limit = input_limit();
  }

  void add_body() {
    body_share_.reset(); // add_input() counts it from now on
    if (body_)
      add_input(*body_);
    else if (!body_fits_)
      finish(errors::overloaded);
    else
      finish({code::resource_exhausted,
              "the request body is incomplete, or larger than " + std::to_string(input_limit()) + " bytes"});
    body_.reset();
    end_input();
  }

  void leave() {
    registration_.reset();
    close();
  }
  void request_input() override {
    if (!std::exchange(body_wanted_, true))
      wake();
  }
  void flush() override { wake(); }
  void belongs_to(const std::string& name) override {
    boost::asio::post(loops_->first_loop, [self = shared_from_this(), name] {
      if (const auto exchange = self->exchange_.lock(); exchange && !exchange->belongs_to(name))
        self->post(&http1_call::drain);
    });
  }

  std::shared_ptr<loop_set> loops_;
  io_loop& loop_;
  std::weak_ptr<net::http_exchange> exchange_;
  std::optional<std::shared_ptr<void>> registration_;
  step step_;
  std::size_t taken_ = 0;
  std::optional<std::string> body_;
  std::optional<share> body_share_;
  bool body_wanted_ = false;
  bool body_read_ = false;
  bool body_fits_ = true;
  bool body_added_ = false;
};

} // namespace

std::shared_ptr<const call_origin> port_state::origin_of(const net::http_head& head) const {
  return std::make_shared<const call_origin>(
      call_origin{head.peer, head.local_ip, head.certificate, local_user, local_port});
}

std::shared_ptr<net::http2_session> serve_http2(port_ptr port, net::http2_connection connection) {
  return std::make_shared<moved_session>(std::move(port), std::move(connection));
}

runtime::task serve_http1(port_ptr port, std::shared_ptr<net::http_exchange> exchange) {
  const auto& head = exchange->head();
  const auto call = std::make_shared<http1_call>(*port, exchange);
  for (const auto& [name, value] : head.headers)
    call->headers.take(name, value);
  call->headers.verb = head.method_name;
  call->headers.path = head.path + head.target.substr(std::min(head.target.find('?'), head.target.size()));
  call->headers.how = encoding::json;
  co_await call->serve(*exchange);
}

} // namespace holdfast::etcd
