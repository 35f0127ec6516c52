// The forwarder's decisions over a routing view that a test sets. The way over real sockets is in
// tests/integration/api/test_forwarding.py.
#include "actors/api/forward/inner_exchange.hpp"
#include "tests/unit/api/forward_world.hpp"
#include "tests/unit/timing.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::forward_test;
using namespace std::chrono_literals;

TEST_CASE("a node that is alone, and an active one, answer everything themselves") {
  forward_world world;
  world.local = {json_response("mine")};
  CHECK(world.ask("POST", "/api/v3/profiles", "body").body == "mine");
  world.routing->set(standing_of(true, "me"));
  CHECK(world.ask("POST", "/api/v3/profiles", "body").body == "mine");
  CHECK(world.local_bodies == std::vector<std::string>{"body", "body"});
}

TEST_CASE("a request that came from a member is answered here or refused, never passed on") {
  forward_world world;
  world.local = {json_response("mine")};
  world.routing->set(standing_of(false, "other"));
  const auto refused = world.ask("POST", "/api/v3/profiles", "body", "raft-other");
  CHECK(refused.status == 503);
  CHECK(says_not_done(refused.status, refused.headers));
  CHECK(refused.body.find("the active node is other") != std::string::npos);
  CHECK(world.local_bodies.empty());
  world.routing->set(standing_of(true, "me"));
  CHECK(world.ask("POST", "/api/v3/profiles", "body", "raft-other").status == 200);
  CHECK(world.ask("POST", "/api/v3/profiles", "body", "raft-stranger").status == 403); // TLS-11
}

TEST_CASE("without an active a request waits for one and is then told why there is none") {
  forward_world world;
  world.local = {json_response("mine")};
  world.routing->set(standing_of(false, ""));
  const auto began = std::chrono::steady_clock::now();
  const auto refused = world.ask("POST", "/api/v3/profiles", "body");
  CHECK(std::chrono::steady_clock::now() - began >= 200ms);
  CHECK(refused.status == 503);
  CHECK(header_of(refused, "Retry-After") == "1");
  CHECK(refused.body.find("knows of no leader") != std::string::npos);
  CHECK(world.local_bodies.empty());
  CHECK(world.ask("GET", "/api/v3/info").body == "mine"); // needs nobody

  // This node itself becomes active while the request waits.
  asio::steady_timer later(world.loop, 30ms);
  later.async_wait([&](const boost::system::error_code&) { world.routing->set(standing_of(true, "me")); });
  CHECK(world.ask("POST", "/api/v3/profiles", "body").body == "mine");
}

namespace {

/// This node follows `other`, whose API is there.
std::shared_ptr<msg::routing_view> following(const std::string& url) {
  auto out = std::make_shared<msg::routing_view>(*standing_of(false, "other"));
  out->active_url = url;
  out->leader_id = out->active_id;
  const auto root = net::make_root("c1", std::chrono::system_clock::now());
  const auto own = net::make_node_certificate(root, "me", "127.0.0.1", std::chrono::system_clock::now());
  out->credentials = std::make_shared<const net::peer_credentials>(net::peer_credentials{own, {root.cert}});
  return out;
}

/// The API of the member that is active, as far as its bytes go: it takes one connection after the other,
/// reads the request, keeps it for a while, says the next of its answers and hangs up.
class scripted_active {
public:
  scripted_active(forward_world& world, std::vector<std::string> answers)
      : world_(world), acceptor_(world.loop, {asio::ip::address_v4::loopback(), 0}),
        answers_(std::move(answers)) {
    const auto stand = following("https://127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()));
    tls_ = net::make_peer_context(*stand->credentials);
    world.routing->set(stand);
    world.forwarder->open(world.loop.get_executor());
    asio::co_spawn(world.loop, serve(), asio::detached);
  }
  std::chrono::milliseconds keeps{0};
  std::vector<std::string> heard;
  std::function<void()> after_last;

private:
  asio::awaitable<void> serve() {
    for (const auto& answer : answers_) {
      net::tls_stream stream(co_await acceptor_.async_accept(asio::use_awaitable), *tls_);
      net::error_code failed;
      co_await stream.handshake(net::tls_stream::server, failed);
      CHECK_FALSE(failed);
      std::string request;
      while (request.find("\r\n\r\n") == std::string::npos) {
        std::array<char, 4096> piece;
        const auto n = co_await stream.async_read_some(asio::buffer(piece), asio::use_awaitable);
        request.append(piece.data(), n);
      }
      heard.push_back(request.substr(0, request.find("\r\n")));
      asio::steady_timer timer(world_.loop, keeps);
      co_await timer.async_wait(asio::use_awaitable);
      boost::system::error_code gone;
      co_await asio::async_write(stream, asio::buffer(answer),
                                 asio::redirect_error(asio::use_awaitable, gone));
    }
    acceptor_.close();
    if (after_last)
      after_last();
  }

  forward_world& world_;
  asio::ip::tcp::acceptor acceptor_;
  std::vector<std::string> answers_;
  net::tls_context_ptr tls_;
};

} // namespace

TEST_CASE("a long poll goes to the active for as long as its client asked, whatever an answer may take") {
  forward_world world(20ms, 200ms);
  world.sent = {{"if-none-match", "\"4\""}, {"prefer", "wait=120s"}};
  scripted_active active(world, {"HTTP/1.1 304 Not Modified\r\nETag: \"4\"\r\nConnection: close\r\n\r\n"});
  active.keeps = 400ms;
  const auto answer = world.ask("GET", "/api/v3/profiles/x", {}, {}, true);
  CHECK(answer.status == 304);
  CHECK(header_of(answer, "etag") == "\"4\"");
  CHECK(active.heard.size() == 1);
}

TEST_CASE("an active lost between the head and the body of a large answer: a read goes elsewhere, a write's "
          "outcome is not known") {
  const std::string head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 300000\r\n"
                           "Connection: close\r\n\r\n";
  for (const bool read : {true, false}) {
    forward_world world;
    world.local = {json_response("mine")};
    scripted_active active(world, {head});
    active.after_last = [&] { world.routing->set(standing_of(true, "me")); };
    const auto answer = world.ask(read ? "GET" : "PATCH", "/api/v3/profiles/x", {}, {}, true);
    CHECK(answer.status == (read ? 200U : 504U));
    CHECK(world.local_bodies.size() == (read ? 1U : 0U));
    CHECK((answer.body == "mine") == read);
    CHECK((answer.body.find("the response was interrupted") != std::string::npos) == !read);
  }
  forward_world world;
  const std::string body(300'000, 'b');
  scripted_active active(world, {head + body});
  const auto whole = world.ask("GET", "/api/v3/profiles/x", {}, {}, true);
  CHECK(whole.status == 200);
  CHECK(whole.body == body);
}

TEST_CASE("nothing is sent to an active that fell silent: it waits, so that its fate stays known") {
  forward_world world;
  world.local = {json_response("mine")};
  auto silent = following("https://127.0.0.1:1");
  silent->active_silent = true;
  world.routing->set(silent);
  const auto began = std::chrono::steady_clock::now();
  const auto refused = world.ask("POST", "/api/v3/profiles", "body");
  CHECK(std::chrono::steady_clock::now() - began >= 200ms);
  CHECK(refused.status == 503);
  CHECK(says_not_done(refused.status, refused.headers));
  CHECK(refused.body.find("its heartbeats have stopped") != std::string::npos);

  // Somebody else becomes active while the request waits.
  asio::steady_timer later(world.loop, 30ms);
  later.async_wait([&](const boost::system::error_code&) { world.routing->set(standing_of(true, "me")); });
  CHECK(world.ask("POST", "/api/v3/profiles", "body").body == "mine");
}

TEST_CASE("nobody waits for what a silent active was sent once somebody else is active; one that was heard "
          "may say it") {
  for (const bool silent : {true, false}) {
    forward_world world(silent ? 1h : 300ms);
    world.local = {json_response("mine")};
    asio::ip::tcp::acceptor mute(world.loop,
                                 {asio::ip::address_v4::loopback(), 0}); // takes all and says nothing
    const auto other = following("https://127.0.0.1:" + std::to_string(mute.local_endpoint().port()));
    world.routing->set(other);
    world.forwarder->open(world.loop.get_executor());
    const auto began = std::chrono::steady_clock::now();
    const auto silenced = std::make_shared<msg::routing_view>(*other);
    silenced->active_silent = silent;
    const auto electing = std::make_shared<msg::routing_view>(*other);
    electing->leader_id.clear();
    const std::vector<msg::routing_view_ptr> views{silenced, electing, standing_of(true, "me")};
    // Each pause begins after the previous view, so that a stalled process skips none.
    const auto show_views = [&]() -> asio::awaitable<void> {
      for (const auto& view : views) {
        asio::steady_timer pause(world.loop, 20ms);
        co_await pause.async_wait(asio::use_awaitable);
        world.routing->set(view);
      }
    };
    asio::co_spawn(world.loop, show_views(), asio::detached);
    const auto answer = world.ask("POST", "/api/v3/profiles", "body", {}, true);
    const auto took = std::chrono::steady_clock::now() - began;
    CHECK(answer.body == "mine"); // nothing was sent yet, so it was surely not done
    CHECK(took >= (silent ? 60ms : 360ms));
    holdfast::timing::figure(silent ? "giving up on a silent active" : "giving up on a replaced active", took,
                             silent ? 300ms : 900ms);
  }
}

TEST_CASE("what a node refuses because its role is just being lost is tried again with the same body") {
  forward_world world;
  world.local = {refused_as_passive(), refused_as_passive(), json_response("mine")};
  world.routing->set(standing_of(true, "me"));
  CHECK(world.ask("POST", "/api/v3/profiles", "body").body == "mine");
  CHECK(world.local_bodies == std::vector<std::string>{"body", "body", "body"});

  // The role does not go, and neither does the reason: the answer is given as it was.
  forward_world stuck;
  stuck.local = {refused_as_passive()};
  stuck.routing->set(standing_of(true, "me"));
  CHECK(stuck.ask("POST", "/api/v3/profiles", "body").body.find("not the active node") != std::string::npos);

  // A full disk will not be empty in a moment.
  forward_world full;
  full.local = {refused_as_passive()};
  auto standing = std::make_shared<msg::routing_view>(*standing_of(true, "me"));
  standing->disk_full = true;
  full.routing->set(standing);
  CHECK(full.ask("POST", "/api/v3/profiles", "body").status == 503);
  CHECK(full.local_bodies.size() == 1);
}

TEST_CASE("a removed node says that it was removed") {
  auto standing = std::make_shared<msg::routing_view>(*standing_of(false, ""));
  standing->removed = true;
  CHECK(why_no_active(*standing).find("removed from the cluster") != std::string::npos);
}

TEST_CASE("what this node asks for itself is the active node's to answer, whoever that is") {
  forward_world w;
  w.local = {json_response("{}")};
  const auto ask = [&w] {
    inner_request request;
    request.target = "/api/v3/uploads/commit";
    request.body = "{}";
    const auto inner = std::make_shared<inner_exchange>(
        w.loop.get_executor(), head_of("GET", "/api/v3/files/x"), std::move(request), "myself");
    asio::co_spawn(w.loop, w.forwarder->ask_active(inner), asio::detached);
    w.loop.restart();
    w.loop.run();
    return inner->take_answer();
  };
  w.routing->set(standing_of(true, "me"));
  CHECK(ask().status == 200);
  w.routing->set(standing_of(false, "other")); // nobody knows how to reach it
  const auto refused = ask();
  CHECK(refused.status == 503);
  CHECK(says_not_done(refused.status, refused.headers));
  CHECK(w.local_bodies.size() == 1);
}
