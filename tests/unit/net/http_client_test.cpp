#include "crypto/identity.hpp"
#include "net/http/http_client.hpp"
#include "net_fixture.hpp"
#include "tests/unit/timing.hpp"

namespace holdfast::net::test {
namespace {

using duration = std::chrono::milliseconds;

asio::awaitable<void> serve(std::shared_ptr<http_exchange> exchange) {
  const auto& path = exchange->head().path;
  http_response response;
  if (path == "/big") {
    response.body = std::string(300'000, 'b');
  } else if (path == "/never") {
    auto timer = std::make_shared<asio::steady_timer>(exchange->executor(), 1h);
    exchange->on_gone([timer] { timer->cancel(); });
    error_code ec;
    co_await timer->async_wait(asio::redirect_error(asio::use_awaitable, ec));
  } else if (path == "/stream") {
    auto left = std::make_shared<int>(50);
    const auto next = [left]() -> asio::awaitable<std::string> {
      co_return (*left)-- > 0 ? std::string(10'000, 's') : std::string();
    };
    co_await exchange->respond_stream(response, std::nullopt, next);
    co_return;
  } else if (path == "/refuse") {
    response.status = 403;
    response.body = "no";
  } else if (path != "/empty") {
    const auto body = co_await exchange->read_body(10'000'000);
    response.body = exchange->head().method_name + ":" + body.value_or("-");
  }
  co_await exchange->respond(std::move(response));
}

client_request request_of(std::string method, std::string target, std::string body = {}) {
  client_request request;
  request.method = std::move(method);
  request.target = std::move(target);
  request.body = std::move(body);
  return request;
}

asio::awaitable<client_response> call(http_client& client, const server_fixture& fixture,
                                      client_request request, duration time = timing::deadline,
                                      std::size_t limit = 1'000'000) {
  co_return co_await client.send(url_of(fixture), std::move(request), time, limit);
}

} // namespace

TEST_CASE("the client reuses its connection, and sends and receives bodies of any framing") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    for (int i = 0; i < 5; ++i) {
      const auto answer = co_await call(client, fixture, request_of("POST", "/x", "body"));
      REQUIRE(!answer.failure);
      CHECK(answer.status == 200);
      CHECK(answer.body == "POST:body");
      CHECK(answer.header("content-type") == "application/json");
    }
    const auto empty = co_await call(client, fixture, request_of("GET", "/empty"));
    CHECK(empty.body.empty());
    const auto head = co_await call(client, fixture, request_of("HEAD", "/big"));
    CHECK(head.header("content-length") == "300000");
    const auto big = co_await call(client, fixture, request_of("GET", "/big"));
    CHECK(big.body.size() == 300'000);
    const auto stream = co_await call(client, fixture, request_of("GET", "/stream"));
    CHECK(stream.body.size() == 500'000);
    auto upload = request_of("PUT", "/x");
    auto left = std::make_shared<int>(10);
    upload.body_source = [left]() -> asio::awaitable<std::string> {
      co_return (*left)-- > 0 ? std::string(1000, 'u') : std::string();
    };
    const auto uploaded = co_await call(client, fixture, upload);
    CHECK(uploaded.body.size() == 4 + 10'000);
  });
  CHECK(fixture.server->stats().accepted == 1);
}

TEST_CASE("calls that come at once wait for a few dials, and none waits long behind dials that hang") {
  constexpr std::size_t calls = 6;
  asio::io_context io;
  tcp::acceptor mute(io, {asio::ip::address_v4::loopback(), 0}); // it never answers a handshake
  http_url where;
  where.host = "127.0.0.1";
  where.port = mute.local_endpoint().port();
  http_client_options options;
  options.connect_time = 1h;
  http_client client(io.get_executor(), options);
  const auto began = std::chrono::steady_clock::now();
  std::size_t ended = 0;
  for (std::size_t i = 0; i < calls; ++i)
    asio::co_spawn(io, client.send(where, request_of("GET", "/"), 1h, 100),
                   [&ended](std::exception_ptr, const client_response&) { ++ended; });
  within(io, [&]() -> asio::awaitable<void> {
    std::vector<tcp::socket> dialled;
    while (dialled.size() < calls) {
      auto next = co_await mute.async_accept(asio::use_awaitable);
      dialled.push_back(std::move(next));
      if (dialled.size() == 3)
        CHECK(std::chrono::steady_clock::now() - began >= 250ms);
    }
  });
  until(io, [&] { return ended == calls; });
}

TEST_CASE("an answer is read piece by piece, and dropping it early costs only its connection") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto opened = co_await client.open(url_of(fixture), request_of("GET", "/stream"), timing::deadline);
    REQUIRE(!opened.failure);
    CHECK(opened.stream->head().status == 200);
    std::vector<std::byte> piece(7000);
    std::size_t total = 0;
    for (;;) {
      const auto n = co_await opened.stream->read_some(piece, timing::deadline);
      REQUIRE(n);
      if (*n == 0)
        break;
      total += *n;
    }
    CHECK(total == 500'000);
    auto dropped = co_await client.open(url_of(fixture), request_of("GET", "/stream"), timing::deadline);
    dropped.stream.reset();
    const auto after = co_await call(client, fixture, request_of("GET", "/x"));
    CHECK(after.body == "GET:");
  });
}

TEST_CASE("every failure has its kind, and says whether the request may have been sent") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    co_await call(client, fixture, request_of("GET", "/x")); // so that no handshake races the timeout
    const auto late = co_await call(client, fixture, request_of("POST", "/never"), 3s);
    CHECK(late.failure.kind == client_error::timeout);
    CHECK(late.failure.sent);
    const auto large = co_await call(client, fixture, request_of("GET", "/big"), timing::deadline, 1000);
    CHECK(large.failure.kind == client_error::too_large);
    const http_url nobody{"127.0.0.1", 1, "/", {}};
    const auto refused = co_await client.send(nobody, request_of("GET", "/"), timing::deadline, 1000);
    CHECK(refused.failure.kind == client_error::refused);
    CHECK(!refused.failure.sent);
    const http_url nowhere{"no-such-host.invalid", 1, "/", {}};
    const auto unknown = co_await client.send(nowhere, request_of("GET", "/"), 5s, 1000);
    CHECK((unknown.failure.kind == client_error::resolve || unknown.failure.kind == client_error::timeout));
  });
}

TEST_CASE("a server that refuses an upload early is heard") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto upload = request_of("PUT", "/refuse");
    auto left = std::make_shared<int>(2000);
    upload.body_source = [left]() -> asio::awaitable<std::string> {
      co_return (*left)-- > 0 ? std::string(65'536, 'u') : std::string();
    };
    const auto answer = co_await call(client, fixture, upload);
    CHECK(answer.status == 403);
    CHECK(answer.body == "no");
  });
}

TEST_CASE("a client that asks first sends nothing to a server that refuses, and all to one that takes it") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    for (const std::string path : {"/refuse", "/x"}) {
      auto upload = request_of("PUT", path);
      upload.asks_first = true;
      auto left = std::make_shared<int>(10);
      upload.body_source = [left]() -> asio::awaitable<std::string> {
        co_return (*left)-- > 0 ? std::string(1000, 'u') : std::string();
      };
      const auto answer = co_await call(client, fixture, upload);
      const bool refused = path == "/refuse";
      CHECK(answer.status == (refused ? 403 : 200));
      CHECK(*left == (refused ? 10 : -1));
      CHECK(answer.body.size() == (refused ? 2 : 4 + 10'000));
    }
  });
}

TEST_CASE("a pooled connection that the server closed meanwhile is not used for a write") {
  http_limits limits;
  limits.idle_time = 50ms;
  limits.linger_time = 50ms;
  server_fixture fixture(serve, limits);
  http_client client(fixture.io.get_executor());
  within(fixture.io,
         [&]() -> asio::awaitable<void> { co_await call(client, fixture, request_of("GET", "/x")); });
  until(fixture.io, [&] { return fixture.server->stats().open == 0; });
  within(fixture.io, [&]() -> asio::awaitable<void> {
    const auto answer = co_await call(client, fixture, request_of("POST", "/x", "b"));
    CHECK(answer.body == "POST:b");
  });
  CHECK(fixture.server->stats().accepted == 2);
}

TEST_CASE("a pinned fingerprint accepts that certificate and no other") {
  server_fixture fixture(serve);
  http_client_options options;
  options.verify = verify_mode::fingerprint;
  options.fingerprint = std::string(64, '0');
  http_client client(fixture.io.get_executor(), options);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    const auto wrong = co_await call(client, fixture, request_of("GET", "/x"));
    CHECK(wrong.failure.kind == client_error::tls);
    CHECK(!wrong.failure.sent);
    options.fingerprint = client.last_fingerprint();
    CHECK(options.fingerprint.size() == 64);
    client.reconfigure(options);
    const auto right = co_await call(client, fixture, request_of("GET", "/x"));
    CHECK(!right.failure);
  });
}

TEST_CASE("a cancelled call ends at once, its connection closes, and a pooled one is left alone") {
  const auto cancel = std::make_shared<client_cancel>();
  server_fixture fixture([cancel](std::shared_ptr<http_exchange> exchange) {
    if (exchange->head().path == "/never")
      cancel->cancel();
    return serve(std::move(exchange));
  });
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    co_await call(client, fixture, request_of("GET", "/x")); // a cancelled call must not pass for a stale connection
    auto request = request_of("GET", "/never");
    request.cancel = cancel;
    const auto ended = co_await call(client, fixture, request, timing::deadline);
    CHECK(ended.failure.kind == client_error::closed);
    CHECK(ended.failure.sent);
    const auto again = co_await call(client, fixture, request);
    CHECK(again.failure.kind == client_error::closed);
    CHECK(!again.failure.sent);

    auto good = request_of("GET", "/x");
    good.cancel = std::make_shared<client_cancel>();
    const auto first = co_await call(client, fixture, good);
    CHECK(!first.failure);
    const auto accepted = fixture.server->stats().accepted;
    good.cancel->cancel(); // too late to hurt anybody
    const auto second = co_await call(client, fixture, request_of("GET", "/x"));
    CHECK(!second.failure);
    CHECK(fixture.server->stats().accepted == accepted);
  });
}

TEST_CASE("a source that fails ends the upload: the server sees a body that is not whole") {
  server_fixture fixture(serve);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto upload = request_of("PUT", "/x");
    auto left = std::make_shared<int>(3);
    upload.body_source = [left]() -> asio::awaitable<std::string> {
      if ((*left)-- == 0)
        throw std::runtime_error("the client left");
      co_return std::string(1000, 'u');
    };
    bool thrown = false;
    try {
      co_await call(client, fixture, upload);
    } catch (const std::runtime_error&) {
      thrown = true;
    }
    CHECK(thrown);
  });
  until(fixture.io, [&] { return fixture.server->stats().open == 0; });
}

TEST_CASE("a URL is parsed or refused with the reason") {
  std::string why;
  const auto plain = parse_url("https://host/a?b=c", 8092, why);
  REQUIRE(plain);
  CHECK(plain->host == "host");
  CHECK(plain->port == 8092);
  CHECK(plain->target == "/a?b=c");
  const auto v6 = parse_url("wss://[::1]:99", 8092, why);
  REQUIRE(v6);
  CHECK(v6->host == "::1");
  CHECK(v6->port == 99);
  CHECK(v6->target == "/");
  for (const char* bad :
       {"http://x", "https://", "https://:1", "https://x:0", "https://x:70000", "https://u@x", "x"}) {
    CAPTURE(bad);
    CHECK(!parse_url(bad, 8092, why));
    CHECK(!why.empty());
  }
}

} // namespace holdfast::net::test
