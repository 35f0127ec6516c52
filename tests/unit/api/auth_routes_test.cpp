// Logins, tokens and rights as contract §1 has them.
#include "tests/unit/api/system_world.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

TEST_CASE("§1.1 the default user of a fresh store gets in, a wrong password gets the exact refusal") {
  system_world world;
  CHECK(world.get("info").status == 200);
  const auto denied = error_text("users", "", "", {"Access Denied"}, 403);
  for (const auto& wrong :
       {system_world::basic("rocketskates", "x"), system_world::basic("nobody", "r0cketsk8ts")}) {
    world.login = wrong;
    const auto answer = world.get("info");
    CHECK(answer.status == 403);
    CHECK(answer.body == denied);
  }
  world.login = "Basic !!!";
  CHECK(world.get("info").body == denied);
  world.login.clear();
  const auto none = world.get("info");
  CHECK(none.status == 401);
  CHECK(none.body == error_text("users", "", "", {"Access Denied"}, 401));
}

TEST_CASE("STA-11 nothing but the health probes answers without a login") {
  system_world world;
  world.login.clear();
  for (const char* path :
       {"info", "prefs", "users", "system/consensus/id", "system/actors", "/metrics", "freds"})
    CHECK(world.get(path).status == 401);
  CHECK(world.get("/health/ready").status == 200);
  CHECK(world.get("/health/active").status == 200);
  world.store->serving = false;
  CHECK(world.get("/health/ready").status == 503);
  world.node->answer->active_id.clear();
  CHECK(world.get("/health/active").status == 503);
}

TEST_CASE("§1.1 a repeated password costs one scrypt, a repeated credential no read of the store") {
  system_world world;
  REQUIRE(world.get("system/consensus/id").status == 200);
  const auto scrypts = world.instance->auth().stats().scrypts;
  const auto reads = world.store->reads;
  REQUIRE(world.get("system/consensus/id").status == 200);
  CHECK(world.instance->auth().stats().scrypts == scrypts);
  CHECK(world.store->reads == reads);
  world.instance->auth().forget(); // any change of users, roles or secrets
  REQUIRE(world.get("system/consensus/id").status == 200);
  CHECK(world.instance->auth().stats().scrypts == scrypts);
}

TEST_CASE("§1.1 5,000 tokens that take turns are each checked once") {
  system_world world;
  std::vector<std::string> tokens;
  for (int n = 0; n < 5'000; ++n)
    tokens.push_back("Bearer " + world.token("users/rocketskates/token?ttl=" + std::to_string(600 + n)));
  const auto misses = world.instance->auth().stats().misses;
  for (int round = 0; round < 2; ++round)
    for (const auto& token : tokens) {
      world.login = token;
      REQUIRE(world.get("system/consensus/id").status == 200);
    }
  CHECK(world.instance->auth().stats().misses - misses == tokens.size());
}

TEST_CASE("§1.4 a tenant hides objects from the lists and counts of a user who may list all") {
  system_world world;
  for (const std::string name : {"mine", "theirs"})
    REQUIRE(world.call("POST", "profiles", R"({"Name":")" + name + "\"}").status == 201);
  world.add_user("anna", "secret", R"(["superuser"])");
  REQUIRE(
      world.call("POST", "tenants", R"({"Name":"house","Members":{"profiles":["mine"]},"Users":["anna"]})")
          .status == 201);
  world.login = system_world::basic("anna", "secret");
  CHECK(parsed(world.get("profiles?limit=5").body).Size() == 1);
  CHECK(parsed(world.get("profiles?Name=mine").body).Size() == 1);
  CHECK(world.get("profiles?Name=theirs").body == "[]");
  CHECK(parsed(world.get("stages?Name=local").body).Size() == 1);
}

TEST_CASE("§1.2 a token opens every door until it expires") {
  system_world world;
  const auto token = world.token("users/rocketskates/token?ttl=600");
  world.login = "Bearer " + token;
  CHECK(world.get("info").status == 200);
  CHECK(world.get("users/rocketskates/token").status == 200); // it can be renewed
  world.now_ms += 599'000;
  CHECK(world.get("info").status == 200);
  world.now_ms += 1'000;
  const auto late = world.get("info");
  CHECK(late.status == 403);
  CHECK(late.body == error_text("users", "", "", {"Invalid token: Token is expired"}, 403));
}

TEST_CASE("§1.3 a token of another system, a forged and a cut one are refused with an error") {
  system_world world;
  system_world other;
  const auto token = world.token();
  auto forged = token;
  forged[10] = forged[10] == 'A' ? 'B' : 'A';
  const auto refused = error_text("users", "", "", {"Invalid token: No valid key specified"}, 403);
  for (const auto& bad : {forged, token.substr(0, token.size() - 1), token + "A", other.token(),
                          std::string("x"), std::string("hf1..")}) {
    world.login = "Bearer " + bad;
    CHECK(world.get("info").body == refused);
  }
}

TEST_CASE("a member that cannot open the cluster's secrets says so, and calls no good token a bad one") {
  system_world world;
  const auto token = world.token();
  auto& store = world.store->store;
  replay::prefix_table locked;
  locked.last_change = store.view()->last_change("_secrets");
  store.show("_secrets", locked);
  CHECK(world.get("info").status == 200); // by the password
  world.login = "Bearer " + token;
  CHECK(world.get("info").status == 503);
  store.show("_secrets", std::nullopt);
  CHECK(world.get("info").status == 200);
}

TEST_CASE("§1.2 tokens die with the user's secret, the grantor's, the system's, and with the user") {
  system_world world;
  world.add_user("fred", "first pass", R"(["superuser"])");
  const auto root = world.login;
  const auto own = [&] {
    world.login = root;
    return world.token("users/fred/token"); // granted by rocketskates
  };
  const auto works = [&](const std::string& token) {
    world.login = "Bearer " + token;
    const bool good = world.get("info").status == 200;
    world.login = root;
    return good;
  };
  auto token = own();
  CHECK(works(token));
  CHECK(world.call("PUT", "users/fred/password", R"({"Password":"second pass"})").status == 200);
  CHECK_FALSE(works(token));
  token = own();
  CHECK(works(token));
  CHECK(world.call("POST", "prefs", R"({"systemGrantorSecret":"0123456789abcdef0123456789abcdef"})").status ==
        200);
  CHECK_FALSE(works(token));
  token = own();
  CHECK(world.call("POST", "prefs", R"({"baseTokenSecret":"0123456789abcdef0123456789abcdef"})").status ==
        200);
  CHECK_FALSE(works(token));
  token = own();
  CHECK(world.call("DELETE", "users/fred").status == 200);
  CHECK_FALSE(works(token));
  // A new user of the old name has neither the old password nor the old tokens.
  CHECK(world.call("POST", "users", R"({"Name":"fred"})").status == 201);
  CHECK_FALSE(works(token));
  world.login = system_world::basic("fred", "second pass");
  CHECK(world.get("info").status == 403);
}

TEST_CASE("§1.2 token requests: unknown user, bad ttl, and the ways to write a time") {
  system_world world;
  CHECK(world.get("users/greg/token").body == error_text("users", "greg", "GET", {"Not Found"}, 404));
  const auto bad = world.get("users/rocketskates/token?ttl=cow");
  CHECK(bad.body == error_text("users", "rocketskates", "GET",
                               {"strconv.ParseInt: parsing \"cow\": invalid syntax"}, 400));
  for (const char* ttl : {"600", "1h", "3y", "never", "90m", "2w", "1.5h"})
    CHECK(world.get("users/rocketskates/token?ttl=" + std::string(ttl)).status == 200);
}

TEST_CASE("§1.4 a restricted token does what it is for, and begets nothing wider") {
  system_world world;
  world.login = "Bearer " + world.token("users/rocketskates/token?scope=users&action=token");
  CHECK(world.get("prefs").body ==
        error_text("", "", "AUTH", {"Cannot access /api/v3/prefs", "Requires: preferences list *"}, 403));
  const auto child = world.token("users/rocketskates/token");
  CHECK(world.get("users/rocketskates/token?scope=preferences").status == 403);
  world.login = "Bearer " + child;
  CHECK(world.get("prefs").status == 403);
  CHECK(world.get("system/consensus/introduction").status == 403);
}

TEST_CASE("§1.4 a token with fewer roles than its owner cannot set the password that gives them all") {
  system_world world;
  REQUIRE(
      world.call("POST", "roles", R"({"Name":"reader","Claims":[{"Scope":"preferences","Action":"list"}]})")
          .status == 201);
  world.login = "Bearer " + world.token("users/rocketskates/token?roles=reader");
  REQUIRE(world.get("prefs").status == 200);
  CHECK(world.get("users/rocketskates").status == 200);
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password":"all of it"})").status == 403);
}

TEST_CASE("changes that were missed end what was derived from them: a snapshot took a user away") {
  system_world world;
  world.add_user("bob", "pass word", R"(["superuser"])");
  world.login = system_world::basic("bob", "pass word");
  REQUIRE(world.get("prefs").status == 200);
  msg::transaction gone;
  gone.time = {1};
  gone.mutations.push_back({"users", "bob", std::nullopt});
  gone.mutations.push_back({"_passwords", "bob", std::nullopt});
  REQUIRE(world.store->store.apply(1'000'000, gone).status == replay::apply_status::applied);
  REQUIRE(world.get("prefs").status == 200); // nobody told it
  world.instance->on_changes(nullptr);
  CHECK(world.get("prefs").status == 403);
}

TEST_CASE("§1.4 without rights: the exact refusal, an empty list, and oneself") {
  system_world world;
  REQUIRE(
      world.call("POST", "roles", R"({"Name":"reader","Claims":[{"Scope":"preferences","Action":"list"}]})")
          .status == 201);
  world.add_user("anna", "pass word", R"([])");
  world.add_user("bert", "pass word", R"(["reader"])");
  world.login = system_world::basic("anna", "pass word");
  CHECK(world.call("GET", "prefs?x=1").body ==
        error_text("", "", "AUTH", {"Cannot access /api/v3/prefs?x=1", "Requires: preferences list *"}, 403));
  CHECK(world.get("profiles").body == "[]");
  CHECK(world.get("users/anna").status == 200);
  CHECK(world.get("users/anna/token").status == 200);
  CHECK(world.get("users/bert/token").status == 403);
  CHECK(world.call("PUT", "users/bert/password", R"({"Password":"mine"})").status == 403);
  CHECK(world.call("PUT", "users/anna/password", R"({"Password":"new one"})").status == 200);
  CHECK(world.get("info").status == 403); // the old password
  world.login = system_world::basic("bert", "pass word");
  CHECK(world.get("prefs").status == 200);
  CHECK(world.call("POST", "prefs", "{}").status == 403);
  CHECK(world.call("POST", "system/actors/replay/kill").status == 403);
  CHECK(world.node->controlled.empty());
}

TEST_CASE("§1.2 a password is changed with the user as the answer and no hash anywhere") {
  system_world world;
  CHECK(world.call("PUT", "users/greg/password", R"({"Password":"x"})").body ==
        error_text("users", "greg", "PUT", {"Not Found"}, 404));
  const auto answer = world.call("PUT", "users/rocketskates/password", R"({"Password":"something else"})");
  CHECK(answer.status == 200);
  CHECK(answer.body.find("rocketskates") != std::string::npos);
  world.login = system_world::basic("rocketskates", "something else");
  for (const char* path : {"users", "users/rocketskates", "contents/BackingStore", "info", "prefs"}) {
    const auto body = world.get(path).body;
    CHECK(body.find("16384$8$1") == std::string::npos);
    CHECK(body.find("PasswordHash") == std::string::npos);
  }
  CHECK(world.get("_passwords").status == 404);
  CHECK(world.get("_secrets/baseTokenSecret").status == 404);
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password":""})").status == 422);
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password")").status == 400);
}

TEST_CASE("unknown outcomes and refusals of the store are told as what they are") {
  system_world world;
  REQUIRE(world.get("info").status == 200);
  world.store->outcome = msg::write_status::unknown;
  CHECK(world.call("POST", "prefs", R"({"logLevel":"info"})").status == 504);
  world.store->outcome = msg::write_status::not_done;
  CHECK(world.call("POST", "prefs", R"({"logLevel":"info"})").status == 503);
  world.store->serving = false;
  CHECK(world.get("prefs").status == 503);
  world.store->serving = true;
  world.store->outcome = msg::write_status::applied;
  world.store->ends_after_write = true;
  const auto done = world.call("POST", "prefs", R"({"logLevel":"info"})");
  CHECK(done.status == 200); // 503 would say that nothing was done
  CHECK(done.body.find(R"("logLevel":"info")") != std::string::npos);
}

TEST_CASE(
    "§1.2 a machine's token is the machine: itself, its jobs, what they refer to, and dies with its secret") {
  system_world world;
  const std::string id = "11111111-2222-3333-4444-555555555555";
  REQUIRE(world.call("POST", "tasks", R"({"Name":"one"})").status == 201);
  REQUIRE(world.call("POST", "machines", R"({"Uuid":")" + id + R"(","Name":"m1","Tasks":["one"]})").status ==
          201);
  REQUIRE(world.call("POST", "machines", R"({"Name":"m2"})").status == 201);
  const auto root = world.login;
  CHECK(world.get("machines/none/token").body == error_text("machines", "none", "GET", {"Not Found"}, 404));
  CHECK(world.get("machines/" + id + "/token?ttl=cow").body ==
        error_text("machines", id, "GET", {"strconv.ParseInt: parsing \"cow\": invalid syntax"}, 400));
  const auto token = world.token("machines/" + id + "/token?ttl=1h");
  world.login = "Bearer " + token;
  CHECK(world.get("machines/" + id).status == 200);
  CHECK(world.get("machines/Name:m2").status == 403);
  CHECK(world.get("users").body == "[]");
  CHECK(world.get("tasks/one").status == 200);
  CHECK(world.call("POST", "jobs", R"({"Machine":")" + id + "\"}").status == 201);
  CHECK(world.call("POST", "profiles", R"({"Name":"x"})").status == 403);
  CHECK(world.get("system/consensus/introduction").status == 403);
  CHECK(world.get("users/rocketskates/token").status == 403);
  const auto renewed = world.token("machines/" + id + "/token");
  world.login = "Bearer " + renewed;
  CHECK(world.get("machines/" + id).status == 200);
  CHECK(world.get("users/rocketskates/token").status == 403);

  world.login = root;
  CHECK(world.call("PATCH", "machines/" + id, R"([{"op":"replace","path":"/Description","value":"x"}])")
            .status == 200);
  world.login = "Bearer " + token;
  CHECK(world.get("machines/" + id).status == 200);
  world.login = root;
  CHECK(world.call("PATCH", "machines/" + id, R"([{"op":"replace","path":"/Secret","value":"another"}])")
            .status == 200);
  for (const auto& old : {token, renewed}) {
    world.login = "Bearer " + old;
    CHECK(world.get("info").body ==
          error_text("users", "", "", {"Invalid token: No valid key specified"}, 403));
  }
}

TEST_CASE("§1.2 the first machine's token is not remembered from a view that its deletion has overtaken") {
  system_world world;
  const std::string id = "11111111-2222-3333-4444-555555555555";
  REQUIRE(world.call("POST", "machines", R"({"Uuid":")" + id + R"(","Name":"m1"})").status == 201);
  world.login = "Bearer " + world.token("machines/" + id + "/token?ttl=1h");
  msg::transaction deletion;
  deletion.mutations.push_back({"machines", id, std::nullopt});
  world.store->overtakes_read = std::make_shared<const msg::transaction>(std::move(deletion));
  (void)world.get("info"); // under way with the deletion: either answer is right
  CHECK(world.get("info").status == 403);
}

TEST_CASE("C-08 a password change is repeated with its key, and a key is its user's own") {
  system_world world;
  world.add_user("anna", "pass word", R"([])");
  const auto root = world.login;
  const auto change = [&](std::string_view user, std::string_view password) {
    return world.call("PUT", "users/" + std::string(user) + "/password",
                      R"({"Password":")" + std::string(password) + "\"}", {{"idempotency-key", "k"}});
  };
  const auto first = change("rocketskates", "another one");
  CHECK(first.status == 200);
  world.login = system_world::basic("rocketskates", "another one");
  CHECK(change("rocketskates", "another one").body == first.body);
  const auto other = change("rocketskates", "a third");
  CHECK(other.status == 422);
  CHECK(other.body.find("Idempotency-Key `k` was used for another request") != std::string::npos);
  CHECK(other.body.find("a third") == std::string::npos);
  CHECK(world.get("info").status == 200); // the first change stands
  CHECK(world.call("POST", "profiles", R"({"Name":"pea"})", {{"idempotency-key", "p"}}).status == 201);
  CHECK(
      world
          .call("PUT", "users/rocketskates/password", R"({"Password":"a third"})", {{"idempotency-key", "p"}})
          .status == 422);
  world.login = system_world::basic("anna", "pass word");
  const auto hers = change("anna", "new word");
  CHECK(hers.status == 200);
  CHECK(hers.body.find("anna") != std::string::npos);
  CHECK(hers.body != first.body);
}

TEST_CASE("a flood of wrong passwords is refused before the check, and keeps nobody else out") {
  system_world world;
  world.add_user("anna", "pass word", R"([])");
  world.instance->auth().forget();
  const auto ask = [&](const std::string& user, const std::string& password, const std::string& peer) {
    auto exchange = std::make_shared<fake_exchange>(world.loop);
    exchange->request.method = net::http_method::get;
    exchange->request.method_name = "GET";
    exchange->request.path = exchange->request.target = "/api/v3/info";
    exchange->request.peer = peer;
    exchange->request.headers = {{"authorization", system_world::basic(user, password)}};
    asio::co_spawn(world.loop, world.instance->handle(exchange), asio::detached);
    return exchange;
  };
  std::vector<std::shared_ptr<fake_exchange>> flood;
  for (int i = 0; i < 100; ++i)
    flood.push_back(ask("guess" + std::to_string(i), "x", "10.0.0.1:" + std::to_string(i + 1)));
  const auto scrypts = world.instance->auth().stats().scrypts;
  const auto elsewhere = ask("anna", "pass word", "10.0.0.2:1");
  const auto beside = ask("rocketskates", "r0cketsk8ts", "10.0.0.1:999");
  world.until([&] { return elsewhere->answer && beside->answer; });
  CHECK(elsewhere->answer->status == 200);
  CHECK(beside->answer->status == 200);
  world.until(
      [&] { return std::all_of(flood.begin(), flood.end(), [](auto& one) { return !!one->answer; }); });
  const auto refused =
      std::count_if(flood.begin(), flood.end(), [](auto& one) { return one->answer->status == 429; });
  CHECK(refused > 90);
  CHECK(world.instance->auth().stats().scrypts - scrypts < 10);
  const auto told = ask("guess", "x", "10.0.0.1:1000");
  world.until([&] { return told->answer.has_value(); });
  CHECK(told->answer->status == 429);
  CHECK(told->answer->headers.front() == std::pair<std::string, std::string>("Retry-After", "2"));
}

TEST_CASE("refused logins do not fill the log: names are cut, and an address is told now and then") {
  auto ring = std::make_shared<log_ring>(1000, 10'000);
  spdlog::default_logger()->sinks().push_back(ring);
  {
    asio::io_context loop;
    std::int64_t now_ms = 1'700'000'000'000;
    login_gate gate([&] { return now_ms; }, 1);
    for (int i = 0; i < 30; ++i) {
      asio::co_spawn(loop, gate.failed({"10.0.0.1:4000", std::string(4'000, 'n')}), asio::detached);
      loop.restart();
      loop.poll();
      now_ms += 3'000;
    }
  }
  spdlog::default_logger()->sinks().pop_back();
  const auto text = ring->text();
  std::size_t lines = 0;
  for (auto at = text.find("access_denied"); at != std::string::npos; at = text.find("access_denied", at + 1))
    ++lines;
  CHECK(lines == 12);
  CHECK(text.size() < 10'000);
  CHECK(text.find("held_back=9") != std::string::npos);
}

TEST_CASE("the first login of a user forgives his address, later ones do not") {
  asio::io_context loop;
  login_gate gate([] { return std::int64_t{1'700'000'000'000}; }, 1);
  const auto closed = [&](const std::string& user) {
    bool served = false;
    auto ask = [&gate, &served, user]() -> asio::awaitable<void> {
      const login_source from{"10.0.0.1:4000", user}; // g++ 12 destroys a temporary in an await twice
      const auto turn = co_await gate.turn(from);
      served = true;
    };
    asio::co_spawn(loop, ask, asio::detached);
    loop.restart();
    loop.poll();
    return !served;
  };
  const auto fail = [&] {
    for (int i = 0; i < 5; ++i)
      asio::co_spawn(loop, gate.failed({"10.0.0.1:4000", "guess"}), asio::detached);
    loop.restart();
    loop.poll();
  };
  fail();
  CHECK(closed("anna"));
  CHECK_FALSE(closed("rocketskates")); // known to everybody
  gate.succeeded({"10.0.0.1:4000", "anna"});
  CHECK_FALSE(closed("bert"));
  fail();
  gate.succeeded({"10.0.0.1:4000", "anna"});
  CHECK(closed("bert"));
  CHECK_FALSE(closed("anna"));
}
