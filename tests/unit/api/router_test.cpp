// Paths and answers of any route (contract §0, §2).
#include "actors/api/api_listener.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "tests/unit/api/system_world.hpp"

#include <set>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

TEST_CASE("§2 the refusals that belong to no prefix, exactly") {
  system_world world;
  CHECK(world.get("freds/john").body == error_text("", "/api/v3/freds/john", "GET", {"No route"}, 404));
  CHECK(world.call("POST", "info").body ==
        error_text("", "/api/v3/info", "POST", {"Method not allowed"}, 405));
  CHECK(world.call("POST", "prefs", "{").status == 400);
  CHECK(world.call("POST", "system/cert", R"({"Cert":"!","Key":""})").status == 422);
  CHECK(world.call("POST", "system/cert", R"({"Cert":"eA==","Key":"eA=="})").body ==
        error_text("system", "cert", "POST",
                   {"the certificate is not usable PEM: it has no BEGIN CERTIFICATE line"}, 422));
}

namespace {

struct open_auth final : authenticator {
  identity_ptr cached(const net::http_head&) override { return nullptr; }
  asio::awaitable<identity_ptr> authenticate(const net::http_head&, bool) override { co_return nullptr; }
};

struct bare_router {
  memory_store store;
  test::test_services shared{store};
  open_auth auth;
  router routes{shared, auth, find_object_key};

  void add(const char* pattern, plain_handler run = {}, net::http_method method = net::http_method::get) {
    routes.add(method, pattern, admit::anybody(), std::move(run));
  }
  net::http_response call(const char* path, const char* type = "application/json") {
    asio::io_context loop;
    auto exchange = std::make_shared<fake_exchange>(loop);
    exchange->request.method = net::http_method::get;
    exchange->request.method_name = "GET";
    exchange->request.path = exchange->request.target = path;
    exchange->request.headers = {{"content-type", type}, {"idempotency-key", "a b"}};
    asio::co_spawn(loop, routes.handle(exchange), asio::detached);
    loop.run();
    REQUIRE(exchange->answer.has_value());
    return *exchange->answer;
  }
};

} // namespace

TEST_CASE("§0.12 keys hold slashes and colons, and the most special pattern wins") {
  bare_router world;
  for (const char* pattern :
       {"params", "params/{id*}", "machines/{id}/params/{key*}", "machines/{id*}",
        "templates/{id*}/actions/{cmd}", "templates/{id*}", "{prefix}/{id}", "/health/ready"})
    world.add(pattern);
  const auto find = [&](const char* path) { return world.routes.find(net::http_method::get, path); };
  CHECK(find("/api/v3/params/incrementer/step").params.get("id") == "incrementer/step");
  CHECK(find("/api/v3/params/OnlyUnknown:true/").params.get("id") == "OnlyUnknown:true");
  const auto nested = find("/api/v3/machines/u1/params/a/b");
  CHECK(nested.params.get("id") == "u1");
  CHECK(nested.params.get("key") == "a/b");
  const auto action = find("/api/v3/templates/a/actions/b/actions/run");
  CHECK(action.found->pattern == "templates/{id*}/actions/{cmd}");
  CHECK(action.params.get("id") == "a/actions/b");
  CHECK(find("/api/v3/others/x").found->pattern == "{prefix}/{id}");
  CHECK(find("/health/ready").found != nullptr);
  CHECK(find("/api/v3/health/ready").found->pattern == "{prefix}/{id}");
  CHECK(find("/api/v3/").found == nullptr);
  CHECK(find("/").found == nullptr);
  CHECK(find("/api/v3/params//x").found != nullptr); // an odd key, but the handler's to judge
  CHECK(world.routes.find(net::http_method::head, "/api/v3/params").found != nullptr);
  const auto wrong = world.routes.find(net::http_method::post, "/api/v3/params");
  CHECK(wrong.found == nullptr);
  CHECK(wrong.path_known);
  CHECK(find(("/api/v3/params" + std::string(1000, '/') + "x").c_str()).found == nullptr);
}

TEST_CASE("§2 a handler that fails says so without a word of what it held") {
  bare_router world;
  world.add("boom", [](request_context&) -> asio::awaitable<net::http_response> {
    throw std::runtime_error("secret 1234");
    co_return net::http_response{};
  });
  world.add("body", [](request_context& ctx) -> asio::awaitable<net::http_response> {
    co_return json_response(co_await ctx.json_body());
  });
  world.add("key", [](request_context& ctx) -> asio::awaitable<net::http_response> {
    co_return json_response(ctx.idempotency_key());
  });
  world.add("empty",
            [](request_context&) -> asio::awaitable<net::http_response> { co_return empty_response(); });
  const auto failed = world.call("/api/v3/boom");
  CHECK(failed.status == 500);
  CHECK(failed.body.find("1234") == std::string::npos);
  CHECK(failed.body.find("\"Key\":\"/api/v3/boom\",\"Type\":\"GET\"") != std::string::npos);
  CHECK(world.call("/api/v3/body", "text/plain").body ==
        error_text("", "", "GET", {"Invalid content type: text/plain"}, 400));
  CHECK(world.call("/api/v3/body", "Application/JSON; charset=utf-8").status == 200);
  CHECK(world.call("/api/v3/key").status == 400);
  CHECK(world.call("/api/v3/empty").content_type == "application/json"); // §0.3
}

TEST_CASE("§2 an error is UTF-8 with all five keys, whatever the client sent") {
  CHECK(to_json(error_body{"", "a\xff\"\n", "GET", {}, 404}) ==
        "{\"Model\":\"\",\"Key\":\"a\xef\xbf\xbd\\\"\\n\",\"Type\":\"GET\",\"Messages\":[],\"Code\":404}");
  CHECK(server_error(431, "too long", nullptr).body ==
        R"({"Model":"","Key":"","Type":"","Messages":["too long"],"Code":431})");
}
