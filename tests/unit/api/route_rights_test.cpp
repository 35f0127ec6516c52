// The table of all routes against those who have no business there. A route that is added without a thought
// of who may use it fails here, or does not compile.
#include "tests/unit/api/system_world.hpp"

#include "actors/api/objects/object_routes.hpp"
#include "actors/api/system/open_routes.hpp"

#include <set>
#include <type_traits>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

static_assert(!std::is_default_constructible_v<route>, "a route must say who may use it");

namespace {

using rule = admit::rule;

std::string_view verb_of(net::http_method method) {
  constexpr std::string_view words[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"};
  return words[static_cast<std::size_t>(method)];
}

/// A path that the pattern matches: "profiles/x1" for "profiles/{key*}".
std::string example(std::string_view pattern) {
  std::string out;
  while (!pattern.empty()) {
    const auto open = pattern.find('{');
    out += pattern.substr(0, open);
    if (open == std::string_view::npos)
      break;
    const auto close = pattern.find('}');
    out += pattern.substr(open, close - open + 1) == "{prefix}" ? "profiles" : "x1";
    pattern.remove_prefix(close + 1);
  }
  return out;
}

struct every_route : system_world {
  const std::string root = login;

  /// Calls each route of these rules with an empty body.
  template <class Judge>
  void call_each(const std::set<rule>& rules, Judge judge) {
    for (const auto* one : instance->routes().table()) {
      if (!rules.contains(one->who.what()) || (one->pattern == "ws" && !login.empty()))
        continue; // who may open a websocket is not answered here
      INFO(verb_of(one->method) << ' ' << one->pattern);
      const auto reads = store->reads;
      bodies_read = 0;
      const auto answer = call(verb_of(one->method), example(one->pattern));
      INFO(answer.status << ' ' << answer.body);
      judge(*one, answer);
      if (answer.status == 401 || answer.status == 403) {
        CHECK(bodies_read == 0); // rights come before work
        CHECK(store->reads == reads);
      }
    }
  }
};

const std::set<rule> with_rights = {rule::right, rule::part_of_right, rule::superuser};

} // namespace

TEST_CASE("every route: without credentials 401, but for the open ones") {
  every_route world;
  REQUIRE(world.get("info").status == 200);
  world.login.clear();
  std::size_t asked = 0;
  world.call_each({rule::every_account, rule::own_view, rule::right, rule::part_of_right, rule::superuser},
                  [&](const route&, const net::http_response& answer) {
                    CHECK(answer.status == 401);
                    ++asked;
                  });
  CHECK(asked + std::size(open_routes) == world.instance->routes().size());
}

TEST_CASE("every route: an account without a role is refused, or finds an empty list") {
  every_route world;
  world.add_user("low", "low word", "[]");
  world.login = system_world::basic("low", "low word");
  REQUIRE(world.get("info").status == 200);
  world.call_each(with_rights,
                  [](const route&, const net::http_response& answer) { CHECK(answer.status == 403); });
  world.call_each({rule::own_view}, [](const route&, const net::http_response& answer) {
    CHECK(answer.status == 200);
    CHECK(answer.body == "[]");
  });
  CHECK(world.node->cluster_calls.empty());
  CHECK(world.node->controlled.empty());
}

TEST_CASE("every route: rights to one object are none to another") {
  every_route world;
  REQUIRE(world
              .call("POST", "roles",
                    R"({"Name":"narrow","Claims":[{"scope":"*","action":"*","specific":"other"}]})")
              .status == 201);
  world.add_user("low", "low word", R"(["narrow"])");
  world.login = system_world::basic("low", "low word");
  REQUIRE(world.get("info").status == 200);
  world.call_each(with_rights, [](const route& one, const net::http_response& answer) {
    if (one.who.what() != rule::part_of_right || !one.who.key().empty())
      CHECK(answer.status == 403);
  });
}

TEST_CASE("every route: a machine's token opens its machine, jobs and what they refer to") {
  every_route world;
  REQUIRE(world.call("POST", "machines", R"({"Uuid":"11111111-2222-3333-4444-555555555555","Name":"m1"})")
              .status == 201);
  world.login = "Bearer " + world.token("machines/11111111-2222-3333-4444-555555555555/token");
  REQUIRE(world.get("info").status == 200);
  const std::set<std::string, std::less<>> readable = {"bootenvs",  "contexts",  "params", "profiles",
                                                       "stages",    "meta",      "tasks",  "files",
                                                       "templates", "workflows", "isos"};
  world.call_each(with_rights, [&](const route& one, const net::http_response& answer) {
    const auto first = one.pattern.substr(0, one.pattern.find('/'));
    const bool reads =
        one.method == net::http_method::get && readable.contains(first) && !one.pattern.ends_with("/pubkey");
    const bool works = (first == "jobs" && one.who.action() != "delete") || one.pattern == "events";
    if (!reads && !works)
      CHECK(answer.status == 403);
  });
}

TEST_CASE("every route: what a page from elsewhere sends with remembered credentials is refused") {
  every_route world;
  const auto own = std::pair<std::string, std::string>("host", "10.0.0.1:8092");
  for (const auto& mark : std::vector<std::pair<std::string, std::string>>{
           {"origin", "https://evil.example"}, {"origin", "null"}, {"sec-fetch-site", "cross-site"}}) {
    world.always = {own, mark};
    world.call_each({rule::anybody, rule::every_account, rule::own_view, rule::right, rule::part_of_right,
                     rule::superuser},
                    [](const route& one, const net::http_response& answer) {
                      if (one.method != net::http_method::get)
                        CHECK(answer.status == 403);
                    });
    world.websocket = true;
    CHECK(world.get("ws").status == 403);
    world.websocket = false;
    CHECK(world.get("users").status == 200);
  }
  for (const auto& one : world.node->cluster_calls)
    CHECK((one == "introduction" || one == "health" || one == "vip" || one == "joinTokens" ||
           one == "priorities")); // what only looks
  CHECK(world.node->controlled.empty());
  const std::string profile = R"({"Name":"made"})";
  world.always = {own, {"origin", "https://10.0.0.1:8092"}, {"sec-fetch-site", "same-origin"}};
  CHECK(world.call("POST", "profiles", profile).status == 201);
  world.always = {own, {"origin", "https://evil.example"}}; // a portal that was given a token
  world.login = "Bearer " + world.token();
  CHECK(world.call("DELETE", "profiles/made").status == 200);
}

TEST_CASE("a browser's script is not answered with an invitation to log in, everybody else is") {
  every_route world;
  world.login.clear();
  const auto invited = [&] {
    const auto answer = world.get("info");
    CHECK(answer.status == 401);
    return std::any_of(answer.headers.begin(), answer.headers.end(),
                       [](const auto& header) { return header.first == "WWW-Authenticate"; });
  };
  CHECK(invited());
  world.always = {{"sec-fetch-mode", "cors"}};
  CHECK_FALSE(invited());
}

TEST_CASE("a route that asks for no right must stand in the list of those") {
  struct nobody final : authenticator {
    identity_ptr cached(const net::http_head&) override { return nullptr; }
    asio::awaitable<identity_ptr> authenticate(const net::http_head&, bool) override { co_return nullptr; }
  } auth;
  memory_store store;
  test::test_services shared{store};
  router routes(shared, auth, find_object_key);
  const auto answer = [](request_context&) -> asio::awaitable<net::http_response> {
    co_return empty_response();
  };
  routes.add(net::http_method::get, "new", admit::own_view(), answer);
  CHECK_NOTHROW(refuse_unlisted(routes));
  routes.add(net::http_method::get, "newer", admit::every_account(), answer);
  CHECK_THROWS_AS(refuse_unlisted(routes), std::logic_error);
}
