// Websockets of the server and the client: frames, closing, and what a client that does not read may cost.
#include "net/http/stream_socket.hpp"
#include "net_fixture.hpp"
#include "tests/unit/timing.hpp"

namespace holdfast::net::test {
namespace {

constexpr std::size_t burst_texts = 400;

/// Empty ones, short ones, and some that are longer than one write.
std::string burst_text(std::size_t number) {
  return std::string(number % 50 == 49 ? number * 100 : number % 7 * number,
                     static_cast<char>('a' + number % 26));
}

asio::awaitable<void> serve_socket(std::shared_ptr<http_exchange> exchange) {
  if (exchange->head().path == "/declined") {
    http_response response;
    response.status = 403;
    response.body = "not you";
    co_await exchange->respond(std::move(response));
    co_return;
  }
  const auto socket = co_await exchange->upgrade();
  if (!socket)
    co_return;
  for (;;) {
    auto message = co_await socket->receive();
    if (!message)
      break;
    if (*message == "bye")
      socket->close("as you wish");
    else if (*message == "fill") {
      for (int i = 0; i < 100; ++i)
        socket->send(std::string(100'000, 'f'));
    } else if (*message == "burst") {
      for (std::size_t i = 0; i < burst_texts; ++i)
        socket->send(burst_text(i));
      socket->close("that was all");
    } else if (*message == "flood") {
      while (socket->send(std::string(100'000, 'f')))
        continue;
      socket->close("too slow");
    } else
      socket->send("echo " + *message);
  }
}

} // namespace

TEST_CASE("a websocket echoes, closes in good order, and may be declined") {
  server_fixture fixture(serve_socket);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    const std::vector<std::pair<std::string, std::string>> headers{{"Authorization", "Basic x"}};
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), headers, timing::deadline);
    REQUIRE(opened.socket);
    for (int i = 0; i < 10; ++i)
      opened.socket->send("m" + std::to_string(i));
    for (int i = 0; i < 10; ++i) {
      const auto message = co_await opened.socket->receive();
      CHECK(message == "echo m" + std::to_string(i));
    }
    CHECK(fixture.server->stats().websockets == 1);
    opened.socket->send("bye");
    const auto last = co_await opened.socket->receive();
    CHECK(!last);
    const auto declined =
        co_await client.connect_websocket(url_of(fixture, "/declined"), headers, timing::deadline);
    CHECK(!declined.socket);
    CHECK(declined.status == 403);
    CHECK(declined.body == "not you");
  });
  until(fixture.io, [&] { return fixture.server->stats().websockets == 0; });
}

TEST_CASE("texts that leave together arrive one by one, in their order, and before the close frame") {
  server_fixture fixture(serve_socket);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    const std::vector<std::pair<std::string, std::string>> headers;
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), headers, timing::deadline);
    REQUIRE(opened.socket);
    opened.socket->send("burst");
    for (std::size_t i = 0; i < burst_texts; ++i) {
      const auto message = co_await opened.socket->receive();
      REQUIRE(message == burst_text(i));
    }
    const auto last = co_await opened.socket->receive();
    CHECK(!last);
    CHECK(opened.socket->goodbye().reason == "that was all");
  });
}

TEST_CASE("the code of a close frame is heard on the other side") {
  std::optional<websocket_goodbye> heard;
  server_fixture fixture([&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    const auto socket = co_await exchange->upgrade();
    if (!socket)
      co_return;
    const auto message = co_await socket->receive();
    if (message) {
      socket->close_with(4007, "server's word");
      co_await socket->receive();
    } else {
      heard = socket->goodbye();
    }
  });
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto asks = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(asks.socket);
    asks.socket->send("x");
    const auto nothing = co_await asks.socket->receive();
    CHECK(!nothing);
    CHECK(asks.socket->goodbye().code == 4007);
    CHECK(asks.socket->goodbye().reason == "server's word");
    auto says = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(says.socket);
    says.socket->close_with(4001, "client's word");
    co_await says.socket->receive();
  });
  until(fixture.io, [&] { return heard.has_value(); });
  CHECK(heard->code == 4001);
  CHECK(heard->reason == "client's word");
}

TEST_CASE("a binary frame on a websocket that is being closed ends that socket and nothing else") {
  std::shared_ptr<websocket> socket;
  bool ended = false;
  server_fixture fixture([&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    socket = co_await exchange->upgrade();
    ended = !co_await socket->receive();
  });
  raw_client client(fixture.io, fixture.at);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    co_await client.connect();
    co_await client.write("GET /ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                          "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
    co_await client.read_to("\r\n\r\n");
  });
  until(fixture.io, [&] { return socket != nullptr; });
  within(fixture.io, [&]() -> asio::awaitable<void> {
    co_await client.write(std::string("\x82\x82\0\0\0\0x", 7)); // the frame begins …
  });
  fixture.io.run_for(
      100ms); // … and is being read: nothing outside tells when; too short a while only proves less
  socket->close_with(1012, "restarting");
  within(fixture.io, [&]() -> asio::awaitable<void> {
    co_await client.write("y");
    co_await client.read_to("restarting");
  });
  until(fixture.io, [&] { return ended; });
  socket.reset();
  until(fixture.io, [&] { return fixture.server->stats().websockets == 0; });
}

TEST_CASE("PRE-03 frames of the log's stream pass both ways, the longest entry too") {
  const std::string payload(std::size_t{8} << 20, '\xFF');
  server_fixture fixture([&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    const auto socket = co_await exchange->upgrade();
    if (!socket)
      co_return;
    const auto stream = make_stream_socket(socket, "here->there");
    const auto hello = co_await stream->receive();
    CHECK((hello && std::holds_alternative<msg::stream::hello>(*hello)));
    msg::stream::entries some;
    some.what.push_back({1, 16, std::make_shared<const std::string>(payload)});
    msg::stream_frame frame = std::move(some);
    co_await stream->send(std::move(frame));
    co_await stream->receive();
  });
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(opened.socket);
    const auto stream = make_stream_socket(opened.socket, "there->here");
    msg::stream_frame hello = msg::stream::hello{};
    const bool went = co_await stream->send(std::move(hello));
    CHECK(went);
    const auto frame = co_await stream->receive();
    REQUIRE(frame);
    const auto* some = std::get_if<msg::stream::entries>(&*frame);
    REQUIRE(some != nullptr);
    CHECK(*some->what.front().payload == payload);
    stream->close("enough");
  });
}

TEST_CASE("a websocket message above the limit ends the socket") {
  http_limits limits;
  limits.websocket_message = 1000;
  server_fixture fixture(serve_socket, limits);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(opened.socket);
    opened.socket->send(std::string(5000, 'x'));
    const auto answer = co_await opened.socket->receive();
    CHECK(!answer);
  });
}

TEST_CASE("a websocket client that does not read fills a bounded queue and is let go") {
  http_limits limits;
  limits.websocket_queue = 1'000'000;
  limits.websocket_stall = 0ms;
  limits.linger_time = 200ms;
  server_fixture fixture(serve_socket, limits);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(opened.socket);
    opened.socket->send("flood");
    asio::steady_timer tick(fixture.io);
    while (fixture.server->stats().websockets != 0) {
      tick.expires_after(5ms);
      co_await tick.async_wait(asio::use_awaitable);
    }
  });
}

TEST_CASE("a websocket client that reads gets a burst that is larger than its queue") {
  http_limits limits;
  limits.websocket_queue = 1'000'000;
  server_fixture fixture(serve_socket, limits);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
    REQUIRE(opened.socket);
    opened.socket->send("fill");
    opened.socket->send("last");
    for (int i = 0; i < 100; ++i) {
      const auto text = co_await opened.socket->receive();
      REQUIRE(text.value_or("").size() == 100'000);
    }
  });
}

TEST_CASE("websockets that nobody reads are bounded together: the one that takes nothing for longest ends") {
  http_limits limits;
  limits.websocket_queue = 10'100'000;
  limits.unread_events = 21'000'000; // two fit
  server_fixture fixture(serve_socket, limits);
  http_client client(fixture.io.get_executor());
  within(fixture.io, [&]() -> asio::awaitable<void> {
    std::vector<std::shared_ptr<websocket>> sockets;
    std::vector<int> got;
    for (int i = 0; i < 3; ++i) {
      auto opened = co_await client.connect_websocket(url_of(fixture, "/ws"), {}, timing::deadline);
      REQUIRE(opened.socket);
      sockets.push_back(opened.socket);
      opened.socket->send("fill");
      const auto first = co_await opened.socket->receive();
      got.push_back(first ? 1 : 0);
    }
    for (std::size_t i = 0; i < 3; ++i) {
      for (bool more = true; more && got[i] < 100;) {
        const auto next = co_await sockets[i]->receive();
        more = next.has_value();
        got[i] += more ? 1 : 0;
      }
    }
    CHECK((got[0] == 100) != (got[1] == 100)); // the kernel took the last of one of them earlier
    CHECK(got[2] == 100);
  });
}

TEST_CASE("messages are passed on in parts of a bounded size, and whoever does not take them is let go") {
  http_limits much;
  much.websocket_queue = 64 << 20;
  server_fixture source(serve_socket, much);
  http_client inner(source.io.get_executor());
  http_limits limits;
  limits.write_time = 300ms;
  std::size_t taken = 0;
  std::optional<bool> last;
  // On the loop of the source, as all of a node's sockets are on one.
  auto slot = std::make_shared<tls_slot>(make_api_context(test_pem()));
  const auto relay = [&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    const auto from = co_await inner.connect_websocket(url_of(source, "/ws"), {}, timing::deadline);
    const auto to = co_await exchange->upgrade();
    REQUIRE(to);
    const auto order = co_await to->receive();
    from.socket->send(*order);
    for (last = true; *last;) {
      const auto part = co_await from.socket->receive_part();
      if (!part)
        break;
      CHECK(part->text.size() <= 64 * 1024);
      taken += part->text.size();
      last = co_await to->send_part(*part);
    }
  };
  http_server_options options;
  options.limits = limits;
  http_server server(source.io.get_executor(), slot, relay, options);
  const auto at = server.listen({"127.0.0.1", 0});
  http_client client(source.io.get_executor());
  std::string why;
  const auto url = parse_url("https://" + at.text() + "/ws", 443, why);
  within(source.io, [&]() -> asio::awaitable<void> {
    auto reads = co_await client.connect_websocket(*url, {}, timing::deadline);
    REQUIRE(reads.socket);
    const std::string large(60'000, 'l');
    reads.socket->send(large);
    const auto whole = co_await reads.socket->receive();
    CHECK(whole == "echo " + large);
    reads.socket->close("enough");
  });
  taken = 0;
  within(source.io, [&]() -> asio::awaitable<void> {
    auto sleeps = co_await client.connect_websocket(*url, {}, timing::deadline);
    REQUIRE(sleeps.socket);
    sleeps.socket->send("fill");
    asio::steady_timer tick(source.io);
    while (last.value_or(true)) {
      tick.expires_after(5ms);
      co_await tick.async_wait(asio::use_awaitable);
    }
  });
  CHECK(taken < 6'000'000); // the rest waits at its source
}

TEST_CASE("a silent websocket is cut after its idle time") {
  http_limits limits;
  limits.websocket_idle = 200ms;
  server_fixture fixture(serve_socket, limits);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET /ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
                          "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n");
    const auto all = co_await client.read_all();
    CHECK(all.starts_with("HTTP/1.1 101"));
  });
  until(fixture.io, [&] { return fixture.server->stats().websockets == 0; });
}

} // namespace holdfast::net::test
