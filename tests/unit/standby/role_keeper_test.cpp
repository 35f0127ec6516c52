// A node of a pair says what it is, and changes it when a person may and not otherwise. The other actors are missing here: asks
// to them fail, as on a node whose group is being restarted. Requirements: SYN-07, SYN-09, SYN-11.
#include "actors/standby/roles/role_keeper.hpp"

#include "actors/standby/gate/gate_keeper.hpp"
#include "actors/standby/roles/known_nodes.hpp"
#include "actors/standby/roles/role_file.hpp"
#include "actors/standby/streams/stream_list.hpp"
#include "tests/unit/runtime/loop_fixture.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"

#include <doctest/doctest.h>

#include <stdlib.h>

#include <filesystem>

namespace holdfast::standby {

namespace {

constexpr const char* keeper_node = "11111111-2222-4333-8444-555555555555";

/// A room with nothing but its roles.
struct keeper_room {
  explicit keeper_room(const msg::role_record& record) {
    std::string pattern = (std::filesystem::temp_directory_path() / "holdfast-keeper-XXXXXX").string();
    root = mkdtemp(pattern.data());
    std::filesystem::create_directory(root / "raft");
    REQUIRE(store_role(wal::posix_file_system(), root / "raft", record).empty());
    config.executor = loop.io.get_executor();
    config.ask = &loop.host.ask();
    config.gate = std::make_shared<msg::apply_gate>();
    auto place = std::make_shared<msg::standby_place>();
    place->paired = true;
    config.place = std::make_shared<runtime::watched_value<msg::standby_place_ptr>>(std::move(place));
    auto state = std::make_shared<msg::ha_state>();
    state->enabled = true;
    state->consensus_id = keeper_node;
    config.ha_state = [state] { return state; };
    config.base_root = root;
    auto open = [this]() -> boost::asio::awaitable<int> {
      parts = std::make_shared<room_parts>(standby_tools{config, facts, [] {}, life});
      parts->roles.open();
      co_return 0;
    };
    loop.run(open());
  }
  ~keeper_room() {
    auto close = [this]() -> boost::asio::awaitable<int> {
      facts.closed = true;
      parts.reset();
      co_return 0;
    };
    loop.run(close());
    std::filesystem::remove_all(root);
  }
  keeper_room(const keeper_room&) = delete;
  keeper_room& operator=(const keeper_room&) = delete;

  msg::standby_place place() {
    auto read = [this]() -> boost::asio::awaitable<msg::standby_place> { co_return *config.place->get(); };
    return loop.run(read());
  }
  msg::standby_answer change(bool active, bool force) {
    auto work = [this, active, force]() -> boost::asio::awaitable<msg::standby_answer> {
      msg::change_standby_role wish;
      wish.active = active;
      wish.force = force;
      auto answer = co_await parts->roles.change(wish);
      co_return answer;
    };
    return loop.run(work());
  }

  struct room_parts {
    explicit room_parts(const standby_tools& with) : gate(with), streams(with), roles(with, gate, streams) {}
    gate_keeper gate;
    stream_list streams;
    role_keeper roles;
  };

  std::filesystem::path root;
  standby_config config;
  standby_facts facts;
  std::shared_ptr<int> life = std::make_shared<int>();
  std::shared_ptr<room_parts> parts;
  runtime::loop_fixture loop;
};

} // namespace

TEST_CASE("an answer about an epoch counts from its node alone, and once") {
  const auto key = net::private_key::generate();
  const auto shown = net::to_base64(key.public_raw());
  const heard_epoch own{"a", {4, "b"}, msg::standby_role::yielded, 812};
  const std::string nonce = "0123456789abcdef";
  CHECK(has_valid_nonce({nonce}));
  CHECK_FALSE(has_valid_nonce({"short"}));
  const auto json = json::encode(sign_answer(own, nonce, key));
  const auto read = read_answer(json, nonce, "a", shown);
  REQUIRE(read);
  CHECK(read->now == own.now);
  CHECK(read->role == own.role);
  CHECK(read->index == own.index);
  CHECK_FALSE(read_answer(json, "fedcba9876543210", "a", shown));
  CHECK_FALSE(read_answer(json, nonce, "c", shown));
  const auto other = net::to_base64(net::private_key::generate().public_raw());
  CHECK_FALSE(read_answer(json, nonce, "a", other));
}

TEST_CASE("SYN-11 what an asker says of its epoch and address counts when a known node has signed it") {
  boost::asio::io_context loop;
  const auto key = net::private_key::generate();
  known_nodes nodes(loop.get_executor());
  nodes.set(
      {{"b", {"host", "https://old/", net::to_base64(key.public_raw()), msg::stream_purpose::standby}}});
  const epoch_claim claim{"b", {2, "b"}, "https://new/", {}};
  nodes.take(sign_claim(claim, net::private_key::generate()));
  auto changed = sign_claim(claim, key);
  changed.now.number = 3;
  nodes.take(changed);
  CHECK(nodes.newest() == msg::epoch{});
  CHECK(nodes.url_of("b") == "https://old/");
  nodes.take(
      json::decode<epoch_question>(json::encode(epoch_question{"0123456789abcdef", sign_claim(claim, key)}))
          ->asker);
  CHECK(nodes.newest() == claim.now);
  CHECK(nodes.url_of("b") == "https://new/");
}

TEST_CASE("SYN-09 a passive node stays one, and says what a promotion would cost") {
  keeper_room room({msg::standby_role::passive, {3, "other"}, true, {3, "other"}, false, 0});
  REQUIRE(
      runtime::loop_fixture::eventually([&] { return room.config.gate->bar() == msg::write_bar::passive; }));
  const auto refused = room.change(true, false);
  CHECK(refused.status == msg::outcome::conflict);
  REQUIRE_FALSE(refused.messages.empty());
  CHECK(refused.messages.front().find("--force") != std::string::npos);
  CHECK(room.change(false, false).status == msg::outcome::done); // it is passive already
  CHECK_FALSE(room.place().serves);
  CHECK(room.place().passive);
}

TEST_CASE("a room that alone was started again goes on serving") {
  keeper_room room({msg::standby_role::active, {3, keeper_node}, true, {3, keeper_node}, false, 7});
  REQUIRE(runtime::loop_fixture::eventually([&] { return room.place().serves; }));
  CHECK(room.config.gate->bar() == msg::write_bar::none);
  const auto refused = room.change(false, false); // nobody could take over
  CHECK(refused.status == msg::outcome::conflict);
  CHECK(room.place().serves);
}

} // namespace holdfast::standby
