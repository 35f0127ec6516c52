// The end of a server, and what may be changed while it runs.
#include "server_talk.hpp"

#include <array>
#include <list>

namespace holdfast::net::test {

TEST_CASE("a graceful stop lets a running request finish and then lets nobody in") {
  auto release = std::make_shared<std::optional<asio::steady_timer>>();
  server_fixture fixture([release](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    release->emplace(exchange->executor(), 1h);
    error_code ec;
    co_await (*release)->async_wait(asio::redirect_error(asio::use_awaitable, ec));
    http_response response;
    response.body = "finished";
    co_await exchange->respond(std::move(response));
  });
  std::string answer;
  bool stopped = false;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    raw_client idle(fixture.io, fixture.at);
    co_await idle.connect();
    co_await client.connect();
    co_await client.write("GET / HTTP/1.1\r\n\r\n");
    asio::steady_timer tick(fixture.io);
    while (!release->has_value()) {
      tick.expires_after(1ms);
      co_await tick.async_wait(asio::use_awaitable);
    }
    asio::co_spawn(fixture.io, fixture.server->stop(1h), [&](std::exception_ptr) { stopped = true; });
    tick.expires_after(1ms);
    co_await tick.async_wait(asio::use_awaitable);
    (*release)->cancel();
    answer = co_await client.read_all();
    CHECK(client.ended() == asio::error::eof);
    const auto nothing = co_await idle.read_all();
    CHECK(nothing.empty());
  });
  CHECK(answer.ends_with("finished"));
  until(fixture.io, [&] { return stopped; });
  raw_client late(fixture.io, fixture.at);
  CHECK_THROWS_AS(late.connect_tcp_now(), boost::system::system_error);
}

TEST_CASE("a stop resets nobody: what was asked is answered, who waits in the queue is let in, the idle see "
          "an end") {
  http_limits limits;
  limits.stop_grace = 0ms;
  limits.stop_linger = 1h;
  server_fixture fixture(echo, limits);
  bool stopped = false;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client idle(fixture.io, fixture.at);
    raw_client asking(fixture.io, fixture.at);
    raw_client waiting(fixture.io, fixture.at);
    for (auto* client : std::array{&idle, &asking}) {
      co_await client->connect();
      co_await client->write("GET /first HTTP/1.1\r\nHost: x\r\n\r\n");
      co_await client->read_to("/first \n");
    }
    asio::steady_timer turn(fixture.io, 5ms); // until the server waits for the next request of both
    co_await turn.async_wait(asio::use_awaitable);
    co_await asking.write("GET /last HTTP/1.1\r\nHost: x\r\n\r\n");
    waiting.connect_tcp_now();
    asio::co_spawn(fixture.io, fixture.server->stop(1h), [&](std::exception_ptr) { stopped = true; });
    co_await waiting.shake_hands();
    co_await waiting.write("GET /queued HTTP/1.1\r\nHost: x\r\n\r\n");
    for (auto* client : std::array{&asking, &waiting}) {
      const auto answer = co_await client->read_all();
      CHECK(answer.starts_with("HTTP/1.1 200 OK\r\n"));
      CHECK(answer.find("Connection: close\r\n") != std::string::npos);
      CHECK(answer.ends_with(client == &asking ? "/last \n" : "/queued \n"));
      CHECK(client->ended() == asio::error::eof);
      client->close();
    }
    const auto nothing = co_await idle.read_all();
    CHECK(nothing.empty());
    CHECK(idle.ended() == asio::error::eof);
  });
  until(fixture.io, [&] { return stopped; });
}

TEST_CASE("a stopping server tells busy clients first, and is done as soon as nobody is there") {
  http_limits limits;
  limits.stop_grace = 1h;
  server_fixture fixture(echo, limits);
  bool stopped = false;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client busy(fixture.io, fixture.at);
    co_await busy.connect();
    co_await busy.write("GET /first HTTP/1.1\r\nHost: x\r\n\r\n");
    co_await busy.read_to("/first \n");
    asio::co_spawn(fixture.io, fixture.server->stop(1h), [&](std::exception_ptr) { stopped = true; });
    asio::steady_timer turn(fixture.io, 5ms);
    co_await turn.async_wait(asio::use_awaitable);
    raw_client fresh(fixture.io, fixture.at);
    co_await fresh.connect();
    for (auto* client : std::array{&busy, &fresh}) {
      co_await client->write("GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
      const auto answer = co_await client->read_all();
      CHECK(answer.find("Connection: close\r\n") != std::string::npos);
      CHECK(answer.ends_with("/next \n"));
      client->close();
    }
  });
  until(fixture.io, [&] { return stopped; });
}

TEST_CASE("VER-01 a stop that begins within an answer keeps the connection that this answer left open") {
  http_limits limits;
  limits.stop_grace = 1h;
  limits.stop_linger = 1h;
  bool asks_again = true;
  SUBCASE("the next request is answered") {}
  SUBCASE("a client that asks nothing more does not hold the stop up") {
    limits.stop_linger = 10ms;
    asks_again = false;
  }
  bool stopped = false;
  server_fixture fixture(
      [&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
        co_await echo(exchange);
        if (exchange->head().path != "/first")
          co_return;
        asio::co_spawn(fixture.io, fixture.server->stop(1h), [&](std::exception_ptr) { stopped = true; });
        asio::steady_timer turn(fixture.io, 1ms);
        co_await turn.async_wait(asio::use_awaitable);
      },
      limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET /first HTTP/1.1\r\nHost: x\r\n\r\n");
    const auto first = co_await client.read_to("/first \n");
    CHECK(first.find("Connection: close\r\n") == std::string::npos);
    if (asks_again)
      co_await client.write("GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
    const auto rest = co_await client.read_all();
    CHECK(rest.ends_with("/next \n") == asks_again);
    CHECK((rest.find("Connection: close\r\n") != std::string::npos) == asks_again);
    client.close();
  });
  until(fixture.io, [&] { return stopped; });
}

TEST_CASE("VER-05 a stopping server sends many busy clients away in turn, and serves the others meanwhile") {
  http_limits limits;
  limits.stop_together = 2;
  limits.stop_step = 1h; // so the first turn is the only one
  limits.stop_spread = 10h;
  limits.stop_grace = 1h;
  server_fixture fixture(echo, limits);
  bool stopped = false;
  const auto is_sent_away = [](raw_client& client) -> asio::awaitable<bool> {
    co_await client.write("GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
    const auto answer = co_await client.read_to("/next \n");
    CHECK(answer.starts_with("HTTP/1.1 200 OK\r\n"));
    co_return answer.find("Connection: close\r\n") != std::string::npos;
  };
  within(fixture.io, [&]() -> asio::awaitable<void> {
    std::list<raw_client> busy;
    for (int i = 0; i < 4; ++i)
      co_await busy.emplace_back(fixture.io, fixture.at).connect();
    asio::co_spawn(fixture.io, fixture.server->stop(1h), [&](std::exception_ptr) { stopped = true; });
    for (auto& client : busy) {
      const bool away = co_await is_sent_away(client);
      CHECK(away == (&client == &busy.front()));
    }
    raw_client fresh(fixture.io, fixture.at);
    co_await fresh.connect();
    bool away = co_await is_sent_away(fresh);
    CHECK(away);
    fresh.close();
    for (int i = 0; i < 2; ++i) {
      busy.front().close();
      busy.pop_front();
    }
    asio::steady_timer tick(fixture.io);
    while (fixture.server->stats().open > 2) {
      tick.expires_after(1ms);
      co_await tick.async_wait(asio::use_awaitable);
    }
    for (auto& client : busy) { // the last few go together
      away = co_await is_sent_away(client);
      CHECK(away);
      client.close();
    }
  });
  until(fixture.io, [&] { return stopped; });
}

TEST_CASE("VER-05 many idle connections do not hold a stop up") {
  http_limits limits;
  limits.stop_together = 1;
  limits.stop_spread = 1h;
  limits.stop_grace = 10ms;
  server_fixture fixture(echo, limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    std::list<raw_client> idle;
    for (int i = 0; i < 3; ++i)
      co_await idle.emplace_back(fixture.io, fixture.at).connect();
    co_await fixture.server->stop(20ms);
  });
}

TEST_CASE("a swapped certificate is shown to new connections while the old ones go on") {
  server_fixture fixture(echo);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client old(fixture.io, fixture.at);
    co_await old.connect();
    certificate_names names;
    names.dns.emplace_back("other");
    fixture.slot->set(make_api_context(make_self_signed(names)));
    raw_client fresh(fixture.io, fixture.at);
    co_await fresh.connect();
    co_await old.write("GET /old HTTP/1.1\r\n\r\n");
    const auto answer = co_await old.read_to("GET /old \n");
    CHECK(answer.starts_with("HTTP/1.1 200"));
  });
}

} // namespace holdfast::net::test
