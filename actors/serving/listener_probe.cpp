#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/serving/listener_probe.hpp"
#include "messages/vitals.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <utility>

namespace holdfast::api {

namespace {

constexpr auto own_call_every = std::chrono::seconds(1);
constexpr auto own_call_limit = std::chrono::milliseconds(800);
constexpr unsigned turns_between_calls_of_a_passive = 5;

net::http_client_options without_kept_connections() {
  net::http_client_options options;
  options.idle_per_host = 0;
  return options;
}

} // namespace

listener_probe::listener_probe(const boost::asio::any_io_executor& loop, listener_probe_config config)
    : config_(std::move(config)), timer_(loop), client_(loop, without_kept_connections()) {}

void listener_probe::open() {
  runtime::spawn(timer_.get_executor(), "listener_probe.run", run(shared_from_this()));
}

void listener_probe::close() {
  closed_ = true;
  timer_.cancel();
  if (cancel_)
    cancel_->cancel();
}

boost::asio::awaitable<void> listener_probe::run([[maybe_unused]] std::shared_ptr<listener_probe> self) {
  if (config_.connect_only)
    co_await connect(config_.where.host, own_call_limit);
  for (unsigned turn = 0; !closed_; ++turn) {
    const auto began = runtime::clock::now();
    const auto view = config_.view();
    const bool in_company = view && view->clustered && view->members.size() > 1;
    std::string virtual_ip;
    if (config_.virtual_ip)
      virtual_ip = co_await config_.virtual_ip();
    const bool due =
        failures_ > 0 || (in_company && (view->active || turn % turns_between_calls_of_a_passive == 0));
    if (!closed_ && (!virtual_ip.empty() || (due && began >= remembered_until_)))
      co_await check(virtual_ip);
    if (closed_)
      break;
    timer_.expires_at(began + (failures_ > 0 && in_company ? own_call_limit : own_call_every));
    boost::system::error_code woken;
    co_await timer_.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
  }
}

boost::asio::awaitable<net::client_failure> listener_probe::connect(std::string host, std::chrono::milliseconds limit) {
  const auto socket = std::make_shared<boost::asio::ip::tcp::socket>(timer_.get_executor());
  runtime::timer deadline(timer_.get_executor(), limit);
  deadline.async_wait([socket](boost::system::error_code ignored) { socket->close(ignored); });
  const boost::asio::ip::tcp::endpoint where(boost::asio::ip::make_address(host), config_.where.port);
  boost::system::error_code error;
  co_await socket->async_connect(where, boost::asio::redirect_error(boost::asio::use_awaitable, error));
  has_connected_ = has_connected_ || !error;
  net::client_failure out;
  if (error && has_connected_) {
    out.kind = error == boost::asio::error::connection_refused ? net::client_error::refused : net::client_error::timeout;
    out.message = error == boost::asio::error::operation_aborted ? "the connection timed out" : error.message();
  }
  co_return out;
}

boost::asio::awaitable<net::client_failure> listener_probe::call(std::string host, std::chrono::milliseconds limit) {
  if (config_.connect_only)
    co_return co_await connect(std::move(host), limit);
  net::client_request request;
  request.target = "/health/ready";
  request.headers.emplace_back("connection", "close");
  request.cancel = cancel_ = std::make_shared<net::client_cancel>();
  auto where = config_.where;
  where.host = std::move(host);
  const auto answer = co_await client_.send(where, request, limit, 4096);
  co_return answer.failure;
}

boost::asio::awaitable<void> listener_probe::check(std::string virtual_ip) {
  const auto host = virtual_ip.empty() ? config_.where.host : virtual_ip;
  const auto began = runtime::clock::now();
  const auto accepted = config_.accepted();
  const auto failure = co_await call(host, own_call_limit);
  if (closed_)
    co_return;
  // A listener that takes connections and is slow with them is busy, and a call that ends late met a loop that stood still. Another
  // member would be no better off with the same clients.
  const auto ended = runtime::clock::now();
  const bool late = ended - began > own_call_every;
  const bool busy = config_.accepted() != accepted || late;
  bool only_virtual = false;
  // The second call delays the next probe, so it is made only when its result is used.
  if (failure && !late && !virtual_ip.empty() && (busy || failures_ + 1 >= msg::failures_until_unhealthy)) {
    const auto at_own_address = co_await call(config_.where.host, own_call_limit / 2);
    only_virtual = !at_own_address;
  }
  if (closed_)
    co_return;
  failures_ =
      failure && (failure.kind == net::client_error::refused || only_virtual || !busy) ? failures_ + 1 : 0;
  const bool unhealthy = failures_ >= msg::failures_until_unhealthy;
  remembered_until_ = ended + std::chrono::minutes(unhealthy && only_virtual ? 1 : 0);
  config_.tell(failures_, unhealthy ? "does not respond at " + host + ": " + failure.message : "");
}

} // namespace holdfast::api
