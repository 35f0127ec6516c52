#include "tools/chaos/client/api.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::chaos {

namespace {

/// rocketskates and the password a fresh node has.
constexpr const char* authorization = "Basic cm9ja2V0c2thdGVzOnIwY2tldHNrOHRz";
constexpr std::size_t most_body = std::size_t{256} << 20;
std::int64_t run_clock_origin = 0;

net::http_client_options pool_options() {
  net::http_client_options out;
  out.connect_time = std::chrono::milliseconds{2000};
  out.idle_per_host = 300;
  return out;
}

} // namespace

std::string api_answer::text() const {
  constexpr std::size_t shown = 600;
  if (!seen.answered)
    return trouble;
  const auto reasons = ok() ? std::nullopt : member_of(body, "Messages");
  return std::to_string(seen.status) + " " + reasons.value_or(body).substr(0, shown);
}

api::api(asio::any_io_executor executor) : client_(std::move(executor), pool_options()) {}

asio::awaitable<api_answer> api::call(place_of_api where, api_call what) {
  net::http_url url;
  url.host = where.address;
  url.port = where.port;
  url.target = what.target;
  net::client_request request;
  request.method = what.method;
  request.target = what.target;
  request.headers.emplace_back("Authorization", what.token.empty() ? authorization : "Bearer " + what.token);
  request.headers.emplace_back("Content-Type", "application/json");
  if (!what.idempotency_key.empty())
    request.headers.emplace_back("Idempotency-Key", what.idempotency_key);
  if (!what.condition.first.empty())
    request.headers.push_back(what.condition);
  request.body = what.body;
  auto got = co_await client_.send(url, std::move(request), what.time, most_body);
  api_answer out;
  out.seen.answered = !got.failure;
  out.seen.sent = got.failure.sent;
  out.seen.status = got.status;
  out.seen.one_copy = got.header("x-holdfast-copies") == "1";
  out.answered_by = std::string(got.header("x-holdfast-answered-by"));
  out.etag = std::string(got.header("etag"));
  out.body = std::move(got.body);
  out.trouble = got.failure.message;
  if (constexpr std::size_t most = 20; got.status == 500 && internal_errors_.size() < most)
    internal_errors_.push_back(what.method + " " + what.target + " at " + where.address + ": " + out.text());
  co_return out;
}

asio::awaitable<std::shared_ptr<net::websocket>> api::open_websocket(place_of_api where, std::string target, std::chrono::milliseconds time) {
  net::http_url url;
  url.host = where.address;
  url.port = where.port;
  url.target = std::move(target);
  std::vector<std::pair<std::string, std::string>> headers{{"Authorization", authorization}};
  auto opened = co_await client_.connect_websocket(url, std::move(headers), time);
  co_return std::move(opened.socket);
}

std::int64_t to_run_clock(std::int64_t steady_ns) {
  return steady_ns - run_clock_origin;
}

std::int64_t now_ns() {
  return to_run_clock(std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds{1});
}

void start_run_clock() {
  run_clock_origin += now_ns();
}

asio::awaitable<void> sleep_for(std::chrono::nanoseconds time) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  timer.expires_after(std::chrono::duration_cast<std::chrono::steady_clock::duration>(time));
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

} // namespace holdfast::chaos
