// HTTP/1.1 as the server speaks it: framing, bodies, answers.
#include "server_talk.hpp"

namespace holdfast::net::test {

TEST_CASE("keep-alive: several requests use one connection, and their answers come in order when pipelined") {
  server_fixture fixture(echo);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET /one HTTP/1.1\r\nHost: x\r\n\r\n");
    const auto first = co_await client.read_to("GET /one \n");
    CHECK(first.starts_with("HTTP/1.1 200 OK\r\n"));
    CHECK(first.find("Content-Type: application/json\r\n") != std::string::npos);
    std::string many;
    for (int i = 0; i < 20; ++i)
      many += "POST /p" + std::to_string(i) + " HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nab";
    co_await client.write(many);
    for (int i = 0; i < 20; ++i) {
      const auto answer = co_await client.read_to("\n");
      std::string text = answer;
      while (text.find("POST") == std::string::npos)
        text = co_await client.read_to("\n");
      CHECK(text == "POST /p" + std::to_string(i) + " ab\n");
    }
  });
  CHECK(fixture.server->stats().accepted == 1);
  CHECK(fixture.server->stats().requests == 21);
}

TEST_CASE("HTTP/1.0 and Connection: close end the connection after the answer") {
  server_fixture fixture(echo);
  CHECK(talk(fixture, "GET /a HTTP/1.0\r\n\r\n").ends_with("GET /a \n"));
  const auto closed = talk(fixture, "GET /a HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  CHECK(closed.find("Connection: close\r\n") != std::string::npos);
}

TEST_CASE(
    "paths that leave the tree, invalid UTF-8 and bad escapes are refused in the caller's error shape") {
  server_fixture fixture(echo, {}, worded);
  for (const std::string target :
       {"/a/../b", "/..", "/%2e%2e/x", "/a%00b", "/%ff%fe", "/%zz", "x", "/\xc3("}) {
    const auto answer = talk(fixture, "GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n");
    CAPTURE(target);
    CAPTURE(answer);
    CHECK(answer.starts_with("HTTP/1.1 400 Bad Request\r\n"));
    CHECK(answer.find("{\"Code\":400") != std::string::npos);
  }
  CHECK(fixture.server->stats().requests == 0);
}

TEST_CASE("bytes that are not HTTP get 400 and unknown verbs reach the handler") {
  server_fixture fixture(echo, {}, worded);
  CHECK(talk(fixture, "\x16\x03 nonsense\r\n\r\n").starts_with("HTTP/1.1 400"));
  CHECK(
      talk(fixture, "BREW /pot HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").ends_with("BREW /pot \n"));
}

TEST_CASE("a header without end is cut at the limit and costs no memory") {
  server_fixture fixture(echo, {}, worded);
  const auto before = resident_kilobytes();
  std::string answer;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET / HTTP/1.1\r\nX: ");
    const std::string piece(64 * 1024, 'a');
    for (int i = 0; i < 1024; ++i) {
      const bool alive = co_await client.write(piece);
      if (!alive)
        break;
    }
    answer = co_await client.read_all();
  });
  CHECK(resident_kilobytes() - before < 8 * 1024);
  CHECK(fixture.server->stats().bad_requests == 1);
}

TEST_CASE("a head above the limit that is whole gets 431") {
  server_fixture fixture(echo, {}, worded);
  CHECK(talk(fixture, "GET / HTTP/1.1\r\nX: " + std::string(70'000, 'a') + "\r\n\r\n")
            .starts_with("HTTP/1.1 431"));
  std::string many = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 200; ++i)
    many += "h" + std::to_string(i) + ": v\r\n";
  CHECK(talk(fixture, many + "\r\n").starts_with("HTTP/1.1 431"));
}

TEST_CASE("a body above the handler's limit gets 413, announced or chunked, in bounded memory") {
  server_fixture fixture(echo, {}, worded);
  const auto announced = talk(fixture, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 67108864\r\n\r\nabc");
  CHECK(announced.starts_with("HTTP/1.1 413"));
  const auto before = resident_kilobytes();
  std::string answer;
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    const std::string piece = "10000\r\n" + std::string(0x10000, 'a') + "\r\n";
    for (int i = 0; i < 40; ++i) {
      const bool alive = co_await client.write(piece);
      if (!alive)
        break;
    }
    answer = co_await client.read_to("}");
  });
  CHECK(answer.starts_with("HTTP/1.1 413"));
  CHECK(resident_kilobytes() - before < 16 * 1024);
}

TEST_CASE("a chunked upload streams through in constant memory") {
  std::uint64_t total = 0;
  server_fixture fixture([&](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    std::vector<std::byte> piece(64 * 1024);
    for (;;) {
      const auto n = co_await exchange->read_some(piece);
      REQUIRE(n);
      if (*n == 0)
        break;
      total += *n;
    }
    http_response response;
    response.body = "done";
    co_await exchange->respond(std::move(response));
  });
  const auto before = resident_kilobytes();
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("PUT /f HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    const std::string piece = "8000\r\n" + std::string(0x8000, 'z') + "\r\n";
    for (int i = 0; i < 2048; ++i)
      co_await client.write(piece);
    co_await client.write("0\r\n\r\nGET /next HTTP/1.1\r\n\r\n");
    const auto answer = co_await client.read_to("done");
    CHECK(answer.starts_with("HTTP/1.1 200"));
  });
  CHECK(total == 64ULL * 1024 * 1024);
  CHECK(resident_kilobytes() - before < 8 * 1024);
}

TEST_CASE("a malformed chunk ends the request with 400") {
  server_fixture fixture(echo, {}, worded);
  const auto answer =
      talk(fixture,
           "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nnonsense\r\nabc\r\n0\r\n\r\n");
  CHECK(answer.starts_with("HTTP/1.1 400"));
}

TEST_CASE("Expect: 100-continue is answered before the body is read, and only then") {
  server_fixture fixture(echo);
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("POST /e HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\n");
    const auto go = co_await client.read_to("\r\n\r\n");
    CHECK(go == "HTTP/1.1 100 Continue\r\n\r\n");
    co_await client.write("abc");
    const auto answer = co_await client.read_to("POST /e abc\n");
    CHECK(answer.starts_with("HTTP/1.1 200"));
  });
}

TEST_CASE("HEAD carries the length but no body; 204 carries neither") {
  server_fixture fixture([](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    http_response response;
    if (exchange->head().path == "/none")
      response.status = 204;
    else
      response.body = "0123456789";
    co_await exchange->respond(std::move(response));
  });
  const auto head = talk(fixture, "HEAD / HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(head.find("Content-Length: 10\r\n") != std::string::npos);
  CHECK(head.ends_with("\r\n\r\n"));
  const auto none = talk(fixture, "GET /none HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(none.starts_with("HTTP/1.1 204"));
  CHECK(none.find("Content-Type: application/json\r\n") != std::string::npos); // contract §0.3
  CHECK(none.find("Content-Length") == std::string::npos);
}

TEST_CASE("a handler that throws or stays silent gives 500 in the caller's shape and the server lives") {
  server_fixture fixture(
      [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
        if (exchange->head().path == "/throw")
          throw std::runtime_error("secret detail");
        co_return;
      },
      {}, worded);
  const auto thrown = talk(fixture, "GET /throw HTTP/1.1\r\n\r\n");
  CHECK(thrown.starts_with("HTTP/1.1 500"));
  CHECK(thrown.find("secret detail") == std::string::npos);
  CHECK(thrown.find("Connection: close\r\n") != std::string::npos);
  CHECK(talk(fixture, "GET /silent HTTP/1.1\r\nConnection: close\r\n\r\n").starts_with("HTTP/1.1 500"));
  CHECK(fixture.server->stats().handler_errors == 1);
}

TEST_CASE("a Transfer-Encoding other than chunked ends the connection: its body is no second request") {
  server_fixture fixture(echo, {}, worded);
  for (const std::string coding : {"xchunked", "identity", "chunked, identity", "gzip, chunked",
                                   "chunked, chunked", "chunked\r\nTransfer-Encoding: chunked"}) {
    CAPTURE(coding);
    const auto answer =
        talk(fixture, "POST /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: " + coding +
                          "\r\n\r\nGET /smuggled HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    CHECK(answer.starts_with("HTTP/1.1 400"));
    CHECK(answer.find("smuggled") == std::string::npos);
  }
  const auto old = talk(fixture, "POST /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n");
  CHECK(old.find(" 400 ") != std::string::npos);
  CHECK(fixture.server->stats().requests == 0);
  CHECK(talk(fixture,
             "POST /a HTTP/1.1\r\nConnection: close\r\nTransfer-Encoding: Chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n")
            .ends_with("POST /a x\n"));
}

TEST_CASE("a long poll learns that its client left, and a waiting one still gets its answer") {
  bool gone = false;
  auto timer = std::make_shared<std::optional<asio::steady_timer>>();
  server_fixture fixture([&, timer](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    timer->emplace(exchange->executor(), 10s);
    exchange->on_gone([&gone, timer] {
      gone = true;
      (*timer)->cancel();
    });
    error_code ec;
    co_await (*timer)->async_wait(asio::redirect_error(asio::use_awaitable, ec));
    http_response response;
    response.body = "woken\n";
    co_await exchange->respond(std::move(response));
  });
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET /poll HTTP/1.1\r\n\r\n");
    asio::steady_timer tick(fixture.io);
    while (!timer->has_value()) {
      tick.expires_after(1ms);
      co_await tick.async_wait(asio::use_awaitable);
    }
    client.close();
  });
  until(fixture.io, [&] { return gone && fixture.server->stats().open == 0; });
  timer->reset();
  within(fixture.io, [&]() -> asio::awaitable<void> {
    raw_client client(fixture.io, fixture.at);
    co_await client.connect();
    co_await client.write("GET /poll HTTP/1.1\r\n\r\nGET /second HTTP/1.1\r\n\r\n");
    asio::steady_timer tick(fixture.io);
    for (int i = 0; i < 2; ++i) {
      while (!timer->has_value()) {
        tick.expires_after(1ms);
        co_await tick.async_wait(asio::use_awaitable);
      }
      (*timer)->cancel();
      timer->reset();
      const auto answer = co_await client.read_to("woken\n");
      CHECK(answer.ends_with("woken\n"));
    }
  });
}

TEST_CASE("a streamed answer is chunked, or sized when the length is known; a short one is cut, not ended") {
  server_fixture fixture([](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    auto left = std::make_shared<int>(3);
    const bool known = exchange->head().path != "/chunked";
    const bool lie = exchange->head().path == "/lie";
    http_response response;
    const std::optional<std::uint64_t> length =
        known ? std::optional<std::uint64_t>(lie ? 100 : 9) : std::nullopt;
    const auto next = [left]() -> asio::awaitable<std::string> { co_return (*left)-- > 0 ? "abc" : ""; };
    co_await exchange->respond_stream(response, length, next);
  });
  const auto chunked = talk(fixture, "GET /chunked HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(chunked.ends_with("\r\n\r\n3\r\nabc\r\n3\r\nabc\r\n3\r\nabc\r\n0\r\n\r\n"));
  const auto sized = talk(fixture, "GET /sized HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(sized.ends_with("\r\n\r\nabcabcabc"));
  CHECK(talk(fixture, "GET /lie HTTP/1.1\r\n\r\n").ends_with("abcabcabc"));
}

TEST_CASE("line breaks in a header value cannot split the answer") {
  server_fixture fixture([](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
    http_response response;
    response.headers.emplace_back("X-Quoted", "a\r\nSet-Cookie: b");
    co_await exchange->respond(std::move(response));
  });
  const auto answer = talk(fixture, "GET / HTTP/1.1\r\nConnection: close\r\n\r\n");
  CHECK(answer.find("\r\nSet-Cookie") == std::string::npos);
}

} // namespace holdfast::net::test
