// Links between members: frames, queues, limits, redials.
#include "net/http/http_client.hpp"
#include "peer_fixture.hpp"
#include "tests/unit/timing.hpp"

namespace holdfast::net::test {

TEST_CASE("TLS-01 two members link up, mutually authenticated, and frames go both ways") {
  pair_fixture fixture;
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  CHECK(dialler->link() == nullptr);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
  const auto link = fixture.b.seen.up[0];
  CHECK(link == dialler->link());
  CHECK(link->peer_id() == "a");
  CHECK(link->dialled());
  CHECK(link->peer_certificate().node_id == "a");
  CHECK(link->root_fingerprint() == root_one().cert.info().fingerprint);
  const auto back = fixture.a.seen.up[0];
  CHECK(back->peer_id() == "b");
  CHECK(back->remote().ip == "127.0.0.3"); // CFG-13: dialled from the consensus address
  CHECK(!link->send(frame_hello, 0, "no"));
  CHECK(link->send(2, 7, "one"));
  CHECK(link->send(3, 0, ""));
  CHECK(back->send(255, 255, "two"));
  until(fixture.io, [&] { return fixture.a.seen.frames.size() == 2 && fixture.b.seen.frames.size() == 1; });
  CHECK(fixture.a.seen.frames == std::vector<std::string>{"2/7 one", "3/0 "});
  CHECK(fixture.b.seen.frames == std::vector<std::string>{"255/255 two"});
  link->close("enough");
  until(fixture.io, [&] { return !fixture.a.seen.down.empty() && !fixture.b.seen.down.empty(); });
  CHECK(fixture.b.seen.down[0] == "enough");
  CHECK(fixture.a.seen.down[0] == "the peer closed the link");
}

TEST_CASE("a refused connection is an event at once, and the redial after a loss is immediate") {
  asio::io_context io{1};
  auto a = std::make_unique<member>(io, "a", "127.0.0.2");
  auto settings = settings_of("b", "127.0.0.3");
  settings.limits.backoff_first = 1h; // nothing but the immediate redial can happen within this test
  settings.limits.backoff_max = 1h;
  member b(io, settings, credentials_of("b", "127.0.0.3"));
  const auto at = a->net->listen();
  const auto dialler = b.net->dial("a", at, link_purpose::raft);
  until(io, [&] { return !b.seen.up.empty(); });
  a.reset(); // closes the listener and the link, as a killed process does
  until(io, [&] { return !b.seen.failed.empty(); });
  CHECK(b.seen.down.size() == 1);
  CHECK(b.seen.failed[0].trouble == dial_trouble::refused);
  auto again = settings_of("a", "127.0.0.2");
  again.own.port = at.port;
  a = std::make_unique<member>(io, again, credentials_of("a", "127.0.0.2"));
  a->net->listen();
  dialler->dial_now(); // cuts the back-off short
  until(io, [&] { return b.seen.up.size() == 2; });
}

TEST_CASE("LOG-06 a dead peer makes events for every dial but one log line a minute") {
  asio::io_context io{1};
  member b(io, "b", "127.0.0.3");
  const auto dialler = b.net->dial("a", {"127.0.0.2", 1}, link_purpose::raft);
  until(io, [&] { return b.seen.failed.size() >= 10; });
  CHECK(b.net->stats().log_lines_held >= 9);
  log_limiter limiter(60s);
  const auto start = std::chrono::steady_clock::now();
  CHECK(limiter.allow("p", start) == 0);
  CHECK(!limiter.allow("p", start + 30s));
  CHECK(!limiter.allow("p", start + 59s));
  CHECK(limiter.allow("q", start + 59s) == 0);
  CHECK(limiter.allow("p", start + 60s) == 2);
  limiter.forget("p");
  CHECK(limiter.allow("p", start + 61s) == 0);
}

TEST_CASE("LOG-06 whoever comes from ever new addresses gets a few lines an interval, not one each") {
  log_limiter limiter(60s, 16);
  const auto start = std::chrono::steady_clock::now();
  int lines = 0;
  for (int from = 0; from < 1000; ++from)
    lines += limiter.allow("from " + std::to_string(from), start + 1s) ? 1 : 0;
  CHECK(lines == 16);
  CHECK(limiter.allow("another", start + 61s) == 0); // there is room again
}

TEST_CASE("the send queue is bounded, says so, and tells when there is room again") {
  asio::io_context io{1};
  auto settings = settings_of("b", "127.0.0.3");
  settings.limits.send_queue = 4 * 1024 * 1024;
  settings.limits.low_water = 1024 * 1024;
  member a(io, "a", "127.0.0.2");
  member b(io, settings, credentials_of("b", "127.0.0.3"));
  const auto at = a.net->listen();
  const auto dialler = b.net->dial("a", at, link_purpose::bulk);
  until(io, [&] { return !b.seen.up.empty() && !a.seen.up.empty(); });
  a.seen.up[0]->pause();
  const auto link = b.seen.up[0];
  bool drained = false;
  link->on_drained([&] { drained = true; });
  const std::string body(100'000, 'q');
  std::size_t sent = 0;
  until(io, [&] {
    while (link->send(2, 0, body))
      ++sent;
    return b.net->stats().frames_dropped >= 3;
  });
  CHECK(link->queued() <= settings.limits.send_queue);
  const auto at_pause = a.seen.bytes;
  CHECK(at_pause < sent * body.size());
  a.seen.up[0]->resume();
  until(io, [&] { return drained && a.seen.bytes == sent * body.size(); });
}

TEST_CASE("what is queued while a write is on its way leaves together") {
  pair_fixture fixture;
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
  for (int i = 0; i < 200; ++i)
    CHECK(fixture.b.seen.up[0]->send(2, 0, "small"));
  until(fixture.io, [&] { return fixture.a.seen.frames.size() == 200; });
  CHECK(fixture.b.net->stats().writes <= 3);
}

TEST_CASE("a frame above the limit or an exception in the user closes the link with a reason") {
  asio::io_context io{1};
  auto settings = settings_of("a", "127.0.0.2");
  settings.limits.max_frame = 1000;
  member a(io, settings, credentials_of("a", "127.0.0.2"));
  member b(io, "b", "127.0.0.3");
  const auto dialler = b.net->dial("a", a.net->listen(), link_purpose::raft);
  until(io, [&] { return !b.seen.up.empty() && !a.seen.up.empty(); });
  b.seen.up[0]->send(2, 0, std::string(1001, 'x'));
  until(io, [&] { return a.seen.down.size() == 1; });
  CHECK(a.seen.down[0] == "a frame above the limit");
  a.seen.on_each_frame = [](peer_link&, const peer_frame&) { throw std::runtime_error("bad term"); };
  until(io, [&] { return b.seen.up.size() == 2; });
  b.seen.up[1]->send(2, 0, "x");
  until(io, [&] { return a.seen.down.size() == 2; });
  CHECK(a.seen.down[1] == "a frame could not be handled: bad term");
}

TEST_CASE(
    "raft and bulk use connections of their own; a peer that calls again replaces its older raft link") {
  pair_fixture fixture;
  const auto raft = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  const auto bulk = fixture.b.net->dial("a", fixture.at, link_purpose::bulk);
  until(fixture.io, [&] { return fixture.a.net->stats().links == 2; });
  const auto again = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.down.empty(); });
  CHECK(fixture.a.seen.down[0] == "replaced by a newer link");
  CHECK(bulk->link() != nullptr);
}

TEST_CASE("a silent listener, or one that accepts nothing, is a timeout") {
  asio::io_context io{1};
  tcp::acceptor mute(io, tcp::endpoint(asio::ip::make_address("127.0.0.2"), 0));
  auto settings = settings_of("b", "127.0.0.3");
  settings.limits.handshake_time = 100ms;
  member b(io, settings, credentials_of("b", "127.0.0.3"));
  const auto dialler = b.net->dial("a", from_endpoint(mute.local_endpoint()), link_purpose::raft);
  until(io, [&] { return !b.seen.failed.empty(); });
  CHECK(b.seen.failed[0].trouble == dial_trouble::timeout);
}

TEST_CASE("half-open callers are limited in time and number") {
  asio::io_context io{1};
  auto settings = settings_of("a", "127.0.0.2");
  settings.limits.handshake_time = 2s;
  settings.limits.max_incoming = 3;
  member a(io, settings, credentials_of("a", "127.0.0.2"));
  const auto at = a.net->listen();
  std::vector<tcp::socket> silent;
  for (int i = 0; i < 8; ++i) // all are queued before the first timeout starts
    silent.emplace_back(io).connect(to_endpoint(at));
  until(io, [&] { return a.net->stats().handshakes_refused == 3; });
  CHECK(a.net->stats().accepted == 3);
  member b(io, "b", "127.0.0.3");
  const auto dialler = b.net->dial("a", at, link_purpose::raft);
  until(io, [&] { return a.seen.up.size() == 1; });
}

TEST_CASE("strangers that say nothing keep no member out, known or not") {
  asio::io_context io{1};
  auto settings = settings_of("a", "127.0.0.2");
  settings.limits.handshake_time = 1h;
  settings.limits.max_incoming = 20;
  settings.limits.max_half_open = 8;
  member a(io, settings, credentials_of("a", "127.0.0.2"));
  const auto at = a.net->listen();
  member b(io, "b", "127.0.0.3");
  const auto known = a.net->dial("b", b.net->listen(), link_purpose::raft);
  until(io, [&] { return a.seen.up.size() == 1; });
  std::vector<tcp::socket> silent;
  within(io, [&]() -> asio::awaitable<void> {
    for (int i = 0; i < 60; ++i) {
      silent.emplace_back(io);
      co_await silent.back().async_connect(to_endpoint(at), asio::use_awaitable);
    }
  });
  const auto from_known = b.net->dial("a", at, link_purpose::raft);
  until(io, [&] { return a.seen.up.size() == 2; });
  member c(io, "c", "127.0.0.4");
  const auto from_new = c.net->dial("a", at, link_purpose::raft);
  until(io, [&] { return a.seen.up.size() == 3; });
}

TEST_CASE("a member reaches the API of another under the cluster's credentials and is known by its node id") {
  asio::io_context io{1};
  const auto cluster = std::make_shared<tls_slot>(nullptr);
  const auto slot = std::make_shared<tls_slot>(make_api_context(test_pem(), cluster));
  http_server server(io.get_executor(), slot,
                     [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
                       http_response response;
                       response.body = "hello " + exchange->head().peer_node;
                       co_await exchange->respond(std::move(response));
                     });
  const auto at = server.listen({"127.0.0.2", 0});
  http_client_options options;
  options.verify = verify_mode::cluster_roots;
  options.roots = {root_one().cert};
  options.own = credentials_of("b", "127.0.0.3").own;
  options.bind_ip = "127.0.0.3";
  http_client member_client(io.get_executor(), options);
  http_client stranger(io.get_executor());
  const auto ask = [&](http_client& client, const char* node) -> asio::awaitable<client_response> {
    http_url where;
    where.host = at.ip;
    where.port = at.port;
    where.node = node;
    client_request request;
    co_return co_await client.send(where, request, timing::deadline, 1000);
  };
  within(io, [&]() -> asio::awaitable<void> {
    const auto too_early = co_await ask(member_client, "");
    CHECK(too_early.failure.kind == client_error::tls);
    cluster->set(make_peer_context(credentials_of("a", "127.0.0.2")));
    const auto by_ip = co_await ask(member_client, "");
    CHECK(by_ip.body == "hello b");
    const auto by_id = co_await ask(member_client, "a");
    CHECK(by_id.body == "hello b");
    const auto other = co_await ask(member_client, "z");
    CHECK(other.failure.kind == client_error::tls);
    CHECK(has(other.failure.message, "the server is node a, not z"));
    const auto plain = co_await ask(stranger, "");
    CHECK(plain.body == "hello ");
    options.bind_ip = "127.0.0.4"; // the certificate is for another address
    member_client.reconfigure(options);
    const auto moved = co_await ask(member_client, "");
    CHECK(moved.failure);
    options.bind_ip = "127.0.0.3";
    const auto old_root = make_root("c1", system_clock::now() - 24h * 400);
    options.roots = {old_root.cert};
    for (const auto& [hours, taken] : {std::pair{0h, true}, std::pair{49h, false}, std::pair{-25h, false}}) {
      const auto age = hours; // clang 14 lets no closure hold a binding
      CAPTURE(age.count());
      cluster->set(make_peer_context(credentials_of("a", "127.0.0.2", old_root, {old_root.cert})));
      options.own =
          credentials_of("b", "127.0.0.3", old_root, {old_root.cert}, system_clock::now() - age).own;
      http_client dated_client(io.get_executor(), options);
      const auto dated = co_await ask(dated_client, "a");
      CHECK((dated.body == "hello b") == taken); // the server judges
      cluster->set(make_peer_context(
          credentials_of("a", "127.0.0.2", old_root, {old_root.cert}, system_clock::now() - age)));
      options.own = credentials_of("b", "127.0.0.3", old_root, {old_root.cert}).own;
      http_client judging_client(io.get_executor(), options);
      const auto judged = co_await ask(judging_client, "a");
      CHECK((judged.body == "hello b") == taken); // the client does
    }
    cluster->set(make_peer_context(credentials_of("a", "127.0.0.2")));
    options.roots = {root_one().cert};
    const auto foreign = make_root("c1", system_clock::now());
    options.own = credentials_of("b", "127.0.0.3", foreign, {foreign.cert}).own;
    member_client.reconfigure(options);
    const auto evil = co_await ask(member_client, "");
    CHECK(evil.failure);
  });
}

TEST_CASE("TLS-06 a proven connection to a member outlives a new root, but no change of who is one") {
  asio::io_context io{1};
  const auto cluster = std::make_shared<tls_slot>(make_peer_context(credentials_of("a", "127.0.0.2")));
  http_server server(io.get_executor(), std::make_shared<tls_slot>(make_api_context(test_pem(), cluster)),
                     [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
                       http_response response;
                       co_await exchange->respond(std::move(response));
                     });
  const auto at = server.listen({"127.0.0.2", 0});
  http_client_options options;
  options.verify = verify_mode::cluster_roots;
  options.roots = {root_one().cert};
  options.own = credentials_of("b", "127.0.0.3").own;
  options.bind_ip = "127.0.0.3";
  http_client client(io.get_executor(), options);
  const auto connections = [&]() {
    within(io, [&]() -> asio::awaitable<void> {
      http_url where;
      where.host = at.ip;
      where.port = at.port;
      const client_request request;
      const auto answer = co_await client.send(where, request, timing::deadline, 1000);
      CHECK(answer.status == 200);
    });
    return server.stats().accepted;
  };
  CHECK(connections() == 1);
  options.own = credentials_of("b", "127.0.0.3").own; // renewed
  options.roots.push_back(make_root("c1", system_clock::now(), 2).cert);
  client.reconfigure(options);
  CHECK(connections() == 1);
  auto removed = std::make_shared<msg::trust_facts>();
  removed->cut_below = 1;
  options.trust = removed;
  client.reconfigure(options);
  CHECK(connections() == 2);
  options.roots.pop_back(); // one is distrusted
  client.reconfigure(options);
  CHECK(connections() == 3);
  options.own = credentials_of("b2", "127.0.0.3").own; // removed and enrolled again
  client.reconfigure(options);
  CHECK(connections() == 4);
}

} // namespace holdfast::net::test
