#include "tools/chaos/workload/liveness.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

/// In a row, with pauses that together exceed the election timeout, so that a member that keeps disturbing is noticed.
constexpr int served_rounds = 3;
constexpr auto probe_pause = 700ms;
constexpr auto probe_limit = 5s;
/// Too large to travel in the log, so that the members' file transfer is needed.
constexpr std::size_t probe_file_bytes = 66'000;

/// The whole response to a GET in plain HTTP, or the error.
asio::awaitable<std::string> get_plain(place_of_api from, std::string path) {
  using asio::ip::tcp;
  // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): the analyzer does not model coroutine promises
  const auto executor = co_await asio::this_coro::executor;
  const auto socket = std::make_shared<tcp::socket>(executor);
  asio::steady_timer limit(executor, probe_limit);
  limit.async_wait([socket](boost::system::error_code ignored) { socket->close(ignored); });
  const tcp::endpoint server(asio::ip::make_address(from.address), from.port);
  const auto request =
      fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", path, from.address);
  boost::system::error_code error;
  std::string response;
  co_await socket->async_connect(server, asio::redirect_error(asio::use_awaitable, error));
  if (!error)
    co_await asio::async_write(*socket, asio::buffer(request),
                               asio::redirect_error(asio::use_awaitable, error));
  if (!error)
    co_await asio::async_read(*socket, asio::dynamic_buffer(response),
                              asio::redirect_error(asio::use_awaitable, error));
  co_return response.empty() ? error.message() : response;
}

} // namespace

std::string liveness_phase::majority_text() const {
  std::string out;
  for (const auto* one : majority_)
    out += (out.empty() ? "" : ",") + std::to_string(one->number);
  return out;
}

/// With a token, because a password is accepted whatever the clocks say.
asio::awaitable<std::string> liveness_phase::probe_ports(member& one) {
  const auto login =
      co_await cluster_.ask(one, "GET", "/api/v3/users/rocketskates/token?ttl=600", "", probe_limit);
  if (!login.ok())
    co_return "login: " + login.text();
  const auto token = member_of(login.body, "Token").value_or("none");
  const auto name = "liveness-" + std::to_string(++probes_);
  const auto bytes = std::string(probe_file_bytes, 'x') + name;
  const std::vector<api_call> calls{{"GET", "/health/ready", "", "", probe_limit, token},
                                    {"PUT", "/api/v3/kv/" + name, name, "", probe_limit, token},
                                    {"GET", "/api/v3/kv/" + name, "", "", probe_limit, token},
                                    {"POST", "/api/v3/files/" + name, bytes, "", probe_limit, token}};
  const auto place = cluster_.place(one);
  for (const auto& call : calls) {
    const auto got = co_await cluster_.client().call(place, call);
    if (!got.ok())
      co_return call.method + " " + call.target + ": " + got.text();
  }
  if (const auto failed = co_await etcd_.probe(one.number); !failed.empty())
    co_return "etcd port: " + failed;
  const place_of_api boot{one.address, cluster_.boot_port()};
  const auto path = "/files/" + name;
  const auto response = co_await get_plain(boot, path);
  co_return response.ends_with(bytes) ? "" : "boot port: " + response.substr(0, response.find('\r'));
}

asio::awaitable<std::string> liveness_phase::probe_majority() {
  for (auto* one : majority_) {
    if (!one->process.running()) // as its service manager would, also if an earlier fault ends it only now
      cluster_.start(*one);
  }
  const auto* active = co_await cluster_.find_active(0ms);
  if (active == nullptr)
    co_return "no member is active";
  if (std::chrono::abs(active->clock_offset) >= 1h)
    co_return fmt::format("member {} is active with a wrong clock", active->number);
  // An active member outside the majority rightly stays while it has a majority of its own.
  const auto blocked = cluster_.health().blocked;
  cut_off_.clear();
  for (const auto* one : majority_) {
    if (blocked.contains({one->number, active->number}) || blocked.contains({active->number, one->number}))
      cut_off_.push_back(one->number);
  }
  if (cut_off_.size() == majority_.size())
    co_return fmt::format("member {} is active, but reaches no healed member", active->number);
  for (auto* one : majority_) {
    if (std::ranges::count(cut_off_, one->number) > 0)
      continue;
    if (const auto failed = co_await probe_ports(*one); !failed.empty())
      co_return fmt::format("member {}: {}", one->number, failed);
  }
  co_return "";
}

/// Asks one healed member and all others. An untrue report is a violation of `true-status`.
asio::awaitable<std::string> liveness_phase::check_status(milliseconds limit) {
  for (auto* one : cluster_.enrolled()) {
    const bool healed = std::ranges::count(majority_, one) > 0;
    if (healed ? one != majority_.front() : !one->process.running() || one->paused)
      continue;
    status_.ask_first(*one);
    status_.begin_phase(fmt::format("liveness, asking member {}", one->number), 0ms);
    for (const auto end = cluster_.deadline(limit + 30s); !status_.phase_checked() && now_ns() < end;)
      co_await sleep_for(50ms);
    status_.end_phase();
    if (!status_.phase_checked())
      co_return fmt::format("status at member {} hangs, or writes keep failing and returning", one->number);
  }
  co_return "";
}

asio::awaitable<liveness_record> liveness_phase::run(milliseconds limit) {
  status_.end_phase();
  liveness_record out{.majority = majority_text()};
  const auto began = now_ns();
  const auto end = cluster_.deadline(limit);
  for (int served = 0;;) {
    if (served == 0)
      out.took = now_ns() - began;
    out.failure = co_await probe_majority();
    served = out.failure.empty() ? served + 1 : 0;
    if (served == served_rounds || (served == 0 && now_ns() > end))
      break;
    co_await sleep_for(served == 0 ? probe_pause / 2 : probe_pause);
  }
  out.cut_off = cut_off_;
  if (out.failure.empty())
    out.failure = co_await check_status(limit);
  co_return out;
}

} // namespace holdfast::chaos
