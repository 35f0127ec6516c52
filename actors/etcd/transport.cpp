#include "actors/etcd/transport.hpp"

namespace holdfast::etcd {

namespace {

class http1_call final : public rpc {
public:
  http1_call(std::shared_ptr<const call_origin> from, std::shared_ptr<net::http_exchange> exchange)
      : rpc(std::move(from)), exchange_(std::move(exchange)) {}

  /// Reads the body if the actor asks for it, and waits for output or the end of the call.
  runtime::task wait_for_output() {
    while (unsent().empty() && !is_over()) {
      const auto seen = version();
      if (body_wanted_ && !body_read_)
        co_await read_body();
      else
        co_await changed(seen, runtime::clock::time_point::max());
    }
  }

  /// Empty at the end of the stream. The previous piece counts as unsent until the next is asked for.
  boost::asio::awaitable<std::string> next_piece() {
    mark_sent(std::exchange(piece_size_, 0));
    co_await wait_for_output();
    piece_size_ = unsent().size();
    co_return std::string(unsent());
  }

private:
  void request_input() override {
    if (!std::exchange(body_wanted_, true))
      wake();
  }
  void flush() override { wake(); }
  bool belongs_to(const std::string& user) override { return exchange_->belongs_to(user); }

  runtime::task read_body() {
    body_read_ = true;
    exchange_->guard_body([this](std::size_t bytes) { return reserve_input(bytes); });
    const auto body = co_await exchange_->read_body(input_limit());
    if (!body) {
      finish({code::resource_exhausted,
              "the request body is incomplete, or larger than " + std::to_string(input_limit()) + " bytes"});
      co_return;
    }
    add_input(*body);
    end_input();
    if (what->streams())
      exchange_->on_gone([this] { close(); });
  }

  std::shared_ptr<net::http_exchange> exchange_;
  std::size_t piece_size_ = 0;
  bool body_wanted_ = false;
  bool body_read_ = false;
};

} // namespace

std::shared_ptr<void> port_state::on_stop(std::function<void()> drain) {
  if (stopping)
    drain();
  const auto at = drains.insert(drains.end(), std::move(drain));
  return {nullptr, [this, at](void*) { drains.erase(at); }};
}

void port_state::stop() {
  stopping = true;
  for (const auto& drain : drains)
    drain();
}

std::shared_ptr<const call_origin> port_state::origin_of(const net::http_head& head) const {
  return std::make_shared<const call_origin>(
      call_origin{head.peer, head.local_ip, head.certificate, local_user, local_port});
}

void port_state::begin(const rpc_ptr& call) const {
  try {
    call->route();
  } catch (const status& refusal) {
    return call->finish(refusal);
  }
  start(call);
}

runtime::task serve_http1(port_ptr port, std::shared_ptr<net::http_exchange> exchange) {
  const auto& head = exchange->head();
  const auto call = std::make_shared<http1_call>(port->origin_of(head), exchange);
  const std::shared_ptr<void> closes(nullptr, [&call](void*) { call->close(); });
  for (const auto& [name, value] : head.headers)
    call->headers.take(name, value);
  call->headers.verb = head.method_name;
  call->headers.path = head.path;
  call->headers.how = encoding::json;
  port->begin(call);
  const auto registration = port->on_stop([&call] { call->drain(); });
  co_await call->wait_for_output();
  net::http_response response;
  if (call->what != nullptr && call->what->streams() && !call->is_over()) {
    std::function<boost::asio::awaitable<std::string>()> next = [&call] { return call->next_piece(); };
    co_return co_await exchange->respond_stream(std::move(response), std::nullopt, std::move(next));
  }
  response.body = call->unsent();
  if (call->result() && !call->has_responded())
    response.status = http_status_of(call->result()->number);
  co_await exchange->respond(std::move(response));
}

} // namespace holdfast::etcd
