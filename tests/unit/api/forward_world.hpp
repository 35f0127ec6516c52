// A forwarder over a routing view that a test sets, with a local side that answers from a list.
#pragma once

#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/forward/request_forwarder.hpp"
#include "net/peer/peer_link.hpp"
#include "net/tls/tls_stream.hpp"
#include "tests/unit/api/api_world.hpp"
#include "tests/unit/timing.hpp"

namespace holdfast::api::forward_test {

using namespace holdfast::api::test;
using namespace std::chrono_literals;

inline net::http_head head_of(std::string_view method, std::string path, headers fields = {}) {
  net::http_head head;
  head.method_name = method;
  head.method = method == "GET"    ? net::http_method::get
                : method == "HEAD" ? net::http_method::head
                                   : net::http_method::post;
  head.path = std::move(path);
  head.headers = std::move(fields);
  head.peer = "10.9.8.7:4321";
  return head;
}

inline std::string value_of(const header_list& list, std::string_view name) {
  for (const auto& [key, value] : list)
    if (key == name)
      return value;
  return "(none)";
}

inline msg::routing_view_ptr standing_of(bool active, std::string active_id) {
  auto made = std::make_shared<msg::routing_view>();
  made->clustered = true;
  made->active = active;
  made->self_id = "me";
  made->leader_id = active_id;
  made->active_id = std::move(active_id);
  made->members = {"raft-me", "raft-other"};
  return made;
}

/// A body that comes in pieces of a given size.
class piecewise_exchange final : public net::http_exchange {
public:
  explicit piecewise_exchange(asio::io_context& loop) : loop_(loop) {}
  net::http_head request;
  std::string body;
  std::size_t piece = 1000;
  bool breaks = false;
  std::optional<net::http_response> answer;
  const net::http_head& head() const override { return request; }
  asio::any_io_executor executor() override { return loop_.get_executor(); }
  asio::awaitable<std::optional<std::string>> read_body(std::size_t limit) override {
    co_return body.size() <= limit ? std::optional(std::exchange(body, {})) : std::nullopt;
  }
  asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into) override {
    if (body.empty() && breaks)
      co_return std::nullopt;
    const auto n = std::min({piece, into.size(), body.size()});
    std::memcpy(into.data(), body.data(), n);
    body.erase(0, n);
    co_return n;
  }
  asio::awaitable<void> respond(net::http_response response) override {
    REQUIRE_FALSE(answer.has_value());
    response.body = std::string(response.text());
    answer = std::move(response);
    co_return;
  }
  /// As the server does it: nothing was sent before the first piece is there.
  asio::awaitable<void> respond_stream(net::http_response response, std::optional<std::uint64_t>,
                                       std::function<asio::awaitable<std::string>()> next) override {
    for (;;) {
      const std::string more = co_await next();
      if (!answer)
        answer = std::move(response);
      if (more.empty())
        co_return;
      answer->body += more;
    }
  }
  asio::awaitable<std::shared_ptr<net::websocket>> upgrade() override { co_return nullptr; }
  bool gone() const override { return false; }
  void on_gone(std::function<void()>) override {}

private:
  asio::io_context& loop_;
};

template <class T>
T run(asio::io_context& loop, asio::awaitable<T> work) {
  std::optional<T> out;
  asio::co_spawn(loop, std::move(work), [&](const std::exception_ptr& thrown, T value) {
    if (thrown)
      std::rethrow_exception(thrown);
    out = std::move(value);
  });
  loop.restart();
  loop.run();
  REQUIRE(out.has_value());
  return std::move(*out);
}

inline net::http_response refused_as_passive() {
  auto body = unavailable("POST", "Nothing was changed: this node is not the active node");
  body.not_done = true;
  return to_response(body);
}

/// A forwarder whose local side answers from a list, in order; the last one stands for all that follow.
struct forward_world {
  asio::io_context loop;
  std::shared_ptr<runtime::watched_value<msg::routing_view_ptr>> routing =
      std::make_shared<runtime::watched_value<msg::routing_view_ptr>>();
  test_authenticator auth;
  std::vector<net::http_response> local;
  std::vector<std::string> local_bodies;
  std::function<void()> after_local;
  std::shared_ptr<request_forwarder> forwarder;

  headers sent; ///< with every request

  explicit forward_world(std::chrono::milliseconds grace = 20ms,
                         std::chrono::milliseconds answer_time = timing::deadline) {
    forwarder_config config;
    config.routing = routing;
    config.patience = 200ms;
    config.grace = grace;
    config.answer_time = answer_time;
    forwarder = std::make_shared<request_forwarder>(
        config, auth, [this](std::shared_ptr<net::http_exchange> exchange) -> asio::awaitable<void> {
          const auto body = co_await exchange->read_body(100'000);
          local_bodies.push_back(body.value_or("(none)"));
          auto answer = local.at(std::min(local_bodies.size(), local.size()) - 1);
          co_await exchange->respond(std::move(answer));
          if (after_local)
            after_local();
        });
  }
  /// `watched`: the forwarder was opened, and is closed when it has answered.
  net::http_response ask(std::string_view method, std::string path, std::string body = {},
                         std::string peer_node = {}, bool watched = false) {
    auto exchange = std::make_shared<piecewise_exchange>(loop);
    exchange->request = head_of(method, std::move(path), sent);
    exchange->request.peer_node = std::move(peer_node);
    exchange->request.content_length = body.size();
    exchange->body = std::move(body);
    asio::co_spawn(loop, forwarder->handle(exchange), [this, watched](const std::exception_ptr&) {
      if (watched)
        forwarder->close();
    });
    loop.restart();
    loop.run();
    REQUIRE(exchange->answer);
    return *exchange->answer;
  }
};

} // namespace holdfast::api::forward_test
