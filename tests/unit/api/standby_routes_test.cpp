// Who may have the log, what a user sees in the stream of objects, and how a node of a pair answers.
// Requirements: PRE-03, B-14, SYN-04, SYN-19, D-13.
#include "tests/unit/api/system_world.hpp"

#include "store/cluster_records.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

namespace {

/// A client that only listens.
class reading_socket final : public net::websocket {
public:
  explicit reading_socket(asio::io_context& loop) : bell_(loop, asio::steady_timer::time_point::max()) {}
  std::vector<std::string> told;
  bool closed = false;

  asio::awaitable<std::optional<std::string>> receive() override { co_return std::nullopt; }
  asio::awaitable<std::optional<net::websocket_part>> receive_part() override {
    boost::system::error_code woken;
    if (!closed)
      co_await bell_.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    co_return std::nullopt;
  }
  asio::awaitable<bool> send_part(net::websocket_part part) override {
    told.emplace_back(part.text);
    co_return !closed;
  }
  bool send(std::string) override { return false; }
  void close(std::string_view) override {
    closed = true;
    bell_.cancel();
  }
  [[nodiscard]] bool heard(std::string_view text) const {
    return std::any_of(told.begin(), told.end(),
                       [&](const std::string& one) { return one.find(text) != std::string::npos; });
  }

private:
  asio::steady_timer bell_;
};

struct stream_world : system_world {
  std::shared_ptr<reading_socket> open(std::string_view content) {
    auto socket = std::make_shared<reading_socket>(loop);
    websocket = true;
    start("GET", "system/standby/stream?content=" + std::string(content))->socket = socket;
    websocket = false;
    return socket;
  }
  net::http_response refused() {
    websocket = true;
    auto answer = call("GET", "system/standby/stream");
    websocket = false;
    return answer;
  }
  void set_format(std::uint64_t format) {
    msg::global_record global;
    global.format = format;
    msg::transaction tx;
    tx.mutations.push_back(
        {std::string(msg::cluster_prefix), std::string(msg::global_key), msg::to_json(global)});
    bool done = false;
    const auto write = [&]() -> asio::awaitable<void> {
      co_await store->write(std::make_shared<const msg::transaction>(tx));
      done = true;
    };
    asio::co_spawn(loop, write, asio::detached);
    until([&] { return done; });
  }
};

} // namespace

TEST_CASE("PRE-03 the log is for superusers and for the right system backup, which opens nothing else") {
  stream_world world;
  const auto root = world.login;
  world.login.clear();
  CHECK(world.refused().status == 401);
  world.login = root;
  world.add_user("low", "low word", "[]");
  world.login = system_world::basic("low", "low word");
  CHECK(world.refused().status == 403);

  world.login = root;
  const auto for_backups = "Bearer " + world.token("users/rocketskates/token?scope=system&action=backup");
  const auto taken = world.open("log");
  world.until([&] { return taken->closed; }); // the node has no streams, so it ends at once
  CHECK(world.node->streams == std::vector<std::string>{"rocketskates"});

  world.login = for_backups;
  CHECK(world.call("POST", "profiles", R"({"Name":"x"})").status == 403);
  CHECK(world.refused().body.find("is standalone") != std::string::npos);
  world.set_format(1);
  const auto early = world.refused();
  CHECK(early.status == 409);
  CHECK(early.body.find("ha upgrade --finish") != std::string::npos);
  world.set_format(2);
  const auto later = world.open("log");
  world.until([&] { return later->closed; });
  CHECK(world.node->streams.size() == 2);
}

TEST_CASE("B-14 the stream of objects holds what the user may list, and then every change of it") {
  stream_world world;
  REQUIRE(world.call("POST", "profiles", R"({"Name":"pea"})").status == 201);
  REQUIRE(world.call("POST", "params", R"({"Name":"hidden-one"})").status == 201);
  REQUIRE(world
              .call("POST", "roles",
                    R"({"Name":"reader","Claims":[{"scope":"profiles","action":"list","specific":"*"}]})")
              .status == 201);
  world.add_user("reader", "reader word", R"(["reader"])");
  const auto root = std::exchange(world.login, system_world::basic("reader", "reader word"));
  REQUIRE(world.get("info").status == 200);
  const auto socket = world.open("objects");
  world.until([&] { return socket->heard(R"("Type":"live")"); });
  CHECK(socket->told.front().find(R"("Type":"begin")") != std::string::npos);
  CHECK(socket->heard(R"("Key":"pea")"));
  CHECK_FALSE(socket->heard("hidden-one"));
  world.login = root;
  REQUIRE(world.call("POST", "profiles", R"({"Name":"bean"})").status == 201);
  world.until([&] { return socket->heard(R"("Key":"bean")"); });
  REQUIRE(world.call("DELETE", "profiles/pea").status == 200);
  world.until([&] { return socket->heard(R"("Object":null)"); });
  REQUIRE(world.call("PUT", "users/reader", R"({"Name":"reader","Roles":[]})").status == 200);
  world.until([&] { return socket->closed; }); // the rights have changed
}

namespace {

std::string header_in(const net::http_response& answer, std::string_view name) {
  for (const auto& [key, value] : answer.headers)
    if (key == name)
      return value;
  return "";
}

} // namespace

TEST_CASE("SYN-19 a node that follows refuses, names the active one, and answers local reads") {
  system_world world;
  auto pair = std::make_shared<msg::standby_status>();
  pair->paired = true;
  pair->role = msg::standby_role::passive;
  pair->state = msg::sync_state::in_sync;
  pair->active_id = "node-a";
  world.node->pair = pair;
  const auto place = std::make_shared<const msg::standby_place>(
      msg::standby_place{.paired = true, .active_id = "node-a", .active_url = "https://10.0.0.2:8092/"});
  world.instance->shared().node.place->set(place);

  const auto refused = world.call("POST", "profiles", R"({"Name":"one"})");
  CHECK(refused.status == 503);
  CHECK(header_in(refused, "Location") == "https://10.0.0.2:8092/api/v3/profiles");
  CHECK(header_in(refused, "X-Holdfast-Not-Done") == "1");
  CHECK(header_in(refused, "X-Holdfast-Cause") == "standby");
  CHECK(refused.body.find("node-a") != std::string::npos);
  CHECK(world.get("profiles").status == 503);
  CHECK(world.get("profiles?consistency=local").status == 200);
  CHECK(world.get("/health/active").status == 503);
  const auto info = world.get("info").body;
  const auto doc = parsed(info);
  CHECK(json::text_at(doc, "ha_status") == "In-Sync");
  CHECK(json::text_at(doc, "ha_active_id") == "node-a");
  CHECK_FALSE(json::flag_at(doc, "ha_is_active"));
}

TEST_CASE("SYN-04 a node without a copy of the active's data shows none of its own") {
  system_world world;
  const auto gate = world.instance->shared().node.gate;
  gate->set_bar(msg::write_bar::waiting);
  CHECK(world.get("profiles?consistency=local").status == 503);
  CHECK(world.get("info").status == 200);
}

TEST_CASE("D-13 an answer says when what was written rests on one disk") {
  system_world world;
  const auto gate = world.instance->shared().node.gate;
  const auto copies = [&](const char* name) {
    const auto made = world.call("POST", "profiles", std::string(R"({"Name":")") + name + "\"}");
    CHECK(made.status == 201);
    return header_in(made, "X-Holdfast-Copies");
  };
  CHECK(copies("alone").empty()); // in no pair
  gate->set_copied(true, 0);
  CHECK(copies("first") == "1");
  gate->set_copied(true, 1'000'000);
  CHECK(copies("second").empty());
}
