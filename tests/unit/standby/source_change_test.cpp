// A standby's source changes while the connection to it is being opened.
#include "actors/standby/sink/pair_certificate.hpp"
#include "actors/standby/sink/source_link.hpp"
#include "crypto/trust_roots.hpp"
#include "net/http/http_server.hpp"
#include "tests/unit/runtime/loop_fixture.hpp"

#include <doctest/doctest.h>

#include <atomic>

namespace holdfast::standby {

namespace {

struct changing_source {
  boost::asio::awaitable<bool> start() {
    const auto now = std::chrono::system_clock::now();
    auto state = std::make_shared<msg::ha_state>();
    state->consensus_id = "11111111-1111-4111-8111-111111111111";
    state->roots.push_back(net::to_root(net::make_root("pair", now, 1)));
    source_link::wiring wires;
    wires.executor = loop.io.get_executor();
    wires.ha_state = [state] { return state; };
    wires.hello = [] { return msg::stream::hello{}; };
    wires.on_frame = [](const msg::stream_frame&) {};
    wires.on_lost = [this](const std::string& why) {
      reason = why;
      lost = true;
    };
    const auto tls = std::make_shared<net::tls_slot>(
        net::make_peer_context(pair_credentials(*state, wires.member_key, now)));
    auto handler = [this](std::shared_ptr<net::http_exchange> exchange) {
      return serve(std::move(exchange));
    };
    server.emplace(wires.executor, tls, std::move(handler), net::http_server_options{});
    auto orders = std::make_shared<msg::sink_orders>();
    orders->active_url = "https://127.0.0.1:" + std::to_string(server->listen({"127.0.0.1", 0}).port);
    link = std::make_unique<source_link>(std::move(wires));
    link->follow(orders);
    co_return true;
  }

  boost::asio::awaitable<void> serve(std::shared_ptr<net::http_exchange> exchange) const {
    link->follow(next_orders);
    const auto socket = co_await exchange->upgrade();
    co_await socket->receive_part();
  }

  boost::asio::awaitable<bool> stop() {
    link.reset();
    server.reset();
    co_return true;
  }

  runtime::loop_fixture loop;
  msg::sink_orders_ptr next_orders;
  std::optional<net::http_server> server;
  std::unique_ptr<source_link> link;
  std::string reason; ///< may be read once `lost` is set
  std::atomic<bool> lost = false;
};

} // namespace

TEST_CASE("a stream is not used if its source was withdrawn during the handshake") {
  for (const auto& next : {std::make_shared<const msg::sink_orders>(), msg::sink_orders_ptr()}) {
    changing_source source;
    source.next_orders = next;
    source.loop.run(source.start());
    CHECK(runtime::loop_fixture::eventually([&] { return source.lost.load(); }));
    source.loop.run(source.stop());
    CHECK(source.reason == "this node follows another one now");
  }
}

} // namespace holdfast::standby
