// What one client may take of the server: time, places, bytes that it does not read.
#include "server_talk.hpp"
#include "tests/unit/timing.hpp"

namespace holdfast::net::test {

TEST_CASE("slow-loris: a head that trickles in is cut after header_time") {
  http_limits limits;
  limits.header_time = 200ms;
  server_fixture fixture(echo, limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    asio::steady_timer pace(fixture.io);
    const auto start = std::chrono::steady_clock::now();
    co_await client.write("GET / HTTP/1.1\r\n");
    for (;;) {
      pace.expires_after(20ms);
      co_await pace.async_wait(asio::use_awaitable);
      const bool alive = co_await client.write("X: y\r\n");
      if (!alive)
        break;
    }
    timing::figure("cutting off a slow request head", std::chrono::steady_clock::now() - start, 2s);
  });
  CHECK(fixture.server->stats().timed_out == 1);
  CHECK(fixture.server->stats().requests == 0);
}

TEST_CASE("a body that stops, and one that comes a byte now and then, are cut") {
  const std::string head = "POST / HTTP/1.1\r\nContent-Length: 100000\r\n\r\n{";
  http_limits limits;
  limits.body_idle_time = 200ms;
  server_fixture silent(echo, limits);
  within(silent.io, [&]() -> asio::awaitable<void> {
    raw_client client(silent.io, silent.at);
    co_await client.connect();
    co_await client.write(head);
    co_await client.read_all();
  });
  CHECK(silent.server->stats().timed_out == 1);

  limits.body_idle_time = 1h;
  limits.read_body_time = 300ms;
  server_fixture dripping(echo, limits, worded);
  std::string answer;
  within(dripping.io, [&]() -> asio::awaitable<void> {
    raw_client client(dripping.io, dripping.at);
    co_await client.connect();
    co_await client.write(head);
    asio::steady_timer pace(dripping.io);
    for (int byte = 0; byte < 30; ++byte) {
      pace.expires_after(20ms);
      co_await pace.async_wait(asio::use_awaitable);
      co_await client.write("x");
    }
    answer = co_await client.read_all();
  });
  CHECK(answer.starts_with("HTTP/1.1 408"));
}

TEST_CASE("half-open TLS: silent handshakes are limited in time and in number") {
  http_limits limits;
  limits.handshake_time = 1h;
  limits.newcomer_time = 0ms;
  limits.places.strangers_an_address = 4;
  server_fixture fixture(echo, limits);
  std::vector<std::unique_ptr<raw_client>> silent;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    for (int i = 0; i < 12; ++i) {
      silent.push_back(std::make_unique<raw_client>(fixture.io, fixture.at));
      co_await silent.back()->connect_tcp();
    }
    raw_client good(fixture.io, fixture.at); // still gets through
    co_await good.connect();
    co_await good.write("GET /ok HTTP/1.1\r\nConnection: close\r\n\r\n");
    const auto answer = co_await good.read_all();
    CHECK(answer.ends_with("GET /ok \n"));
  });
  CHECK(fixture.server->stats().handshaking <= 4);

  // A second server, because the short limit could also cut the good client off.
  limits.handshake_time = 300ms;
  server_fixture impatient(echo, limits);
  raw_client mute(impatient.io, impatient.at);
  mute.connect_tcp_now();
  tcp::socket stalled(impatient.io);
  stalled.connect(to_endpoint(impatient.at));
  asio::write(stalled, asio::buffer("\x16", 1)); // the first byte of a handshake record
  until(impatient.io, [&] {
    const auto stats = impatient.server->stats();
    return stats.accepted == 2 && stats.open == 0;
  });
}

TEST_CASE("idle connections of one address make room for its next one; who has said his name stays") {
  http_limits limits;
  limits.places.strangers_an_address = 8;
  const auto named = [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    if (const auto user = exchange->head().header("user"); !user.empty())
      CHECK(exchange->belongs_to(std::string(user)));
    co_await echo(exchange);
  };
  server_fixture fixture(named, limits, worded);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client agent(fixture.io, fixture.at);
    co_await agent.connect();
    co_await agent.write("GET /first HTTP/1.1\r\nUser: bob\r\n\r\n");
    co_await agent.read_to("/first \n");
    std::vector<std::unique_ptr<raw_client>> idle;
    for (int i = 0; i < 40; ++i) {
      idle.push_back(std::make_unique<raw_client>(fixture.io, fixture.at));
      co_await idle.back()->connect();
      co_await idle.back()->write("GET /probe HTTP/1.1\r\n\r\n");
      const auto answer = co_await idle.back()->read_to("/probe \n");
      CHECK(answer.starts_with("HTTP/1.1 200"));
    }
    co_await idle.front()->read_all();
    CHECK(idle.front()->ended() == asio::error::eof); // in order, not reset
    co_await agent.write("GET /second HTTP/1.1\r\n\r\n");
    const auto answer = co_await agent.read_to("/second \n");
    CHECK(answer.starts_with("HTTP/1.1 200"));
    CHECK(fixture.server->stats().gave_way == 32);
  });
}

TEST_CASE("a user without a place is refused, and a websocket gives way when others need the room") {
  http_limits limits;
  limits.places.clients = 2;
  server_fixture fixture(
      [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
        const bool placed = exchange->belongs_to(std::string(exchange->head().header("user")));
        if (placed && exchange->head().wants_websocket) {
          const auto socket = co_await exchange->upgrade();
          while (co_await socket->receive())
            ;
          co_return;
        }
        http_response response;
        response.status = placed ? 200 : 503;
        co_await exchange->respond(std::move(response));
      },
      limits);
  const std::string upgrade = "GET /ws HTTP/1.1\r\nHost: x\r\nUser: bob\r\nUpgrade: websocket\r\nConnection: "
                              "Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
                              "dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client first(fixture.io, fixture.at);
    raw_client second(fixture.io, fixture.at);
    for (auto* one : {&first, &second}) {
      co_await one->connect();
      co_await one->write(upgrade);
      co_await one->read_to("\r\n\r\n");
    }
    raw_client third(fixture.io, fixture.at);
    co_await third.connect();
    co_await third.write(upgrade);
    const auto refused = co_await third.read_all();
    CHECK(refused.starts_with("HTTP/1.1 503"));
    CHECK(refused.find("Connection: close\r\n") != std::string::npos);
    raw_client other(fixture.io, fixture.at);
    co_await other.connect();
    co_await other.write("GET / HTTP/1.1\r\nUser: jill\r\n\r\n");
    const auto served = co_await other.read_to("\r\n\r\n");
    CHECK(served.starts_with("HTTP/1.1 200"));
    const auto farewell = co_await first.read_to("evicted for a new client");
    CHECK(farewell.ends_with("evicted for a new client"));
  });
}

TEST_CASE("answers that a user's clients do not read are bounded, and others get theirs") {
  http_limits limits;
  limits.unread_each = 40 << 20;
  server_fixture fixture(
      [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
        CHECK(exchange->belongs_to(std::string(exchange->head().header("user"))));
        http_response response;
        response.body.assign(16 << 20, 'a');
        co_await exchange->respond(std::move(response));
      },
      limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    std::vector<std::unique_ptr<raw_client>> slow;
    const auto ask = [&](std::string user, std::string method = "GET") -> asio::awaitable<std::string> {
      slow.push_back(std::make_unique<raw_client>(fixture.io, fixture.at));
      auto& client = *slow.back();
      co_await client.connect();
      co_await client.write(method + " / HTTP/1.1\r\nUser: " + user + "\r\n\r\n");
      co_return co_await client.read_to("\r\n");
    };
    for (const auto* wanted : {"HTTP/1.1 200", "HTTP/1.1 200", "HTTP/1.1 503"}) {
      const auto answer = co_await ask("greedy");
      CHECK(answer.starts_with(wanted));
    }
    const auto changed = co_await ask("greedy", "PATCH"); // done already: it is not refused as if it were not
    CHECK(changed.starts_with("HTTP/1.1 504"));
    const auto advice = co_await slow.back()->read_to("before writing again");
    CHECK(advice.find("may have been made") != std::string::npos);
    const auto head = co_await ask("greedy", "HEAD"); // costs nothing
    CHECK(head.starts_with("HTTP/1.1 200"));
    const auto answer = co_await ask("other");
    CHECK(answer.starts_with("HTTP/1.1 200"));
  });
}

TEST_CASE("two lists of 10,000 machines go to one user at once") {
  server_fixture fixture([](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    http_response response;
    response.body.assign(33 << 20, 'a');
    co_await exchange->respond(std::move(response));
  });
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client first(fixture.io, fixture.at);
    raw_client second(fixture.io, fixture.at);
    for (auto* one : {&first, &second}) {
      co_await one->connect();
      co_await one->write("GET / HTTP/1.1\r\n\r\n");
      const auto answer = co_await one->read_to("\r\n");
      CHECK(answer.starts_with("HTTP/1.1 200"));
    }
  });
}

TEST_CASE("an answer that others hold too arrives whole, whatever its size") {
  std::shared_ptr<const std::string> text;
  server_fixture fixture([&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    http_response response;
    response.shared = text;
    co_await exchange->respond(std::move(response));
  });
  for (const std::size_t size : {0, 100, 16 * 1024, 300'000, 5'000'000}) {
    text = std::make_shared<const std::string>(size, 'a');
    const auto answer = talk(fixture, "GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
    CHECK(answer.find("Content-Length: " + std::to_string(size) + "\r\n") != std::string::npos);
    CHECK(answer.substr(answer.find("\r\n\r\n") + 4) == *text);
  }
}

TEST_CASE("a client that takes its answer in drips is cut") {
  http_limits limits;
  limits.write_time = 200ms;
  limits.answer_rate = 32 << 20;
  server_fixture fixture(
      [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
        http_response response;
        response.body.assign(32 << 20, 'a');
        co_await exchange->respond(std::move(response));
      },
      limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET / HTTP/1.1\r\n\r\n");
    asio::steady_timer pace(fixture.io);
    while (fixture.server->stats().timed_out == 0) {
      co_await client.read_to("a");
      pace.expires_after(2ms);
      co_await pace.async_wait(asio::use_awaitable);
    }
  });
}

} // namespace holdfast::net::test
