// Who may read and give what: nothing is read through a write, secrets are for few, and nobody gives what he
// has not.
#include "tests/unit/api/system_world.hpp"

#include "actors/api/events/log_ring.hpp"

#include <spdlog/spdlog.h>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

namespace {

constexpr std::string_view machine_id = "11111111-2222-3333-4444-555555555555";

struct rights_world : system_world {
  const std::string root = login;

  /// As `name`, who has exactly these claims (a JSON array).
  void become(const std::string& name, const std::string& claims) {
    login = root;
    std::string roles = "[]";
    if (claims != "[]") {
      const auto made = call("POST", "roles", R"({"Name":"of-)" + name + R"(","Claims":)" + claims + "}");
      INFO(made.body);
      REQUIRE(made.status == 201);
      roles = R"(["of-)" + name + "\"]";
    }
    add_user(name, name + " word", roles);
    login = basic(name, name + " word");
  }
  static std::string claim(std::string_view scope, std::string_view action, std::string_view specific = "*") {
    return R"({"scope":")" + std::string(scope) + R"(","action":")" + std::string(action) +
           R"(","specific":")" + std::string(specific) + "\"}";
  }
  void become_machine() {
    login = root;
    const std::string id(machine_id);
    REQUIRE(call("POST", "machines", R"({"Uuid":")" + id + R"(","Name":"m1"})").status == 201);
    login = "Bearer " + token("machines/" + id + "/token");
  }
  std::string secret_of(std::string_view target) {
    const auto answer = get(target);
    INFO(answer.body);
    REQUIRE(answer.status == 200);
    const auto doc = parsed(answer.body);
    return std::string(json::text_at(doc, "Secret"));
  }
};

const std::string test_of_name = R"([{"op":"test","path":"/Name","value":"rocketskates"}])";

} // namespace

TEST_CASE("a patch is no way to read: without steps or with tests alone it asks for the rights of both") {
  rights_world world;
  REQUIRE(world.call("POST", "profiles", R"({"Name":"keys","Params":{"password":"pw-1234"}})").status == 201);
  const auto refused = [&](std::string_view target, std::string_view body) {
    const auto answer = world.call("PATCH", target, body);
    INFO(target << ' ' << body << ' ' << answer.body);
    CHECK(answer.status == 403);
    CHECK(answer.body.find("pw-1234") == std::string::npos);
    CHECK(answer.body.find("\"Secret\"") == std::string::npos);
  };
  const auto all_refused = [&] {
    refused("users/rocketskates", "[]");
    refused("users/rocketskates", test_of_name);
  };
  world.become("low", "[]");
  all_refused();
  refused("profiles/keys", "[]");
  refused("profiles/keys", R"([{"op":"test","path":"/Name","value":"other"}])");
  refused("profiles/keys/params", "[]");
  refused("meta/profiles/keys", "[]");
  world.become_machine();
  all_refused();
  CHECK(world.call("PATCH", "machines/" + std::string(machine_id), "[]").status == 200);
}

TEST_CASE("who may change one field learns nothing of the others") {
  rights_world world;
  REQUIRE(world.call("POST", "profiles", R"({"Name":"keys","Params":{"password":"pw-1234"}})").status == 201);
  world.become("writer",
               "[" + rights_world::claim("profiles", "update:/Description,update:/Params,delete") + "]");
  const auto silent = [&](std::string_view method, std::string_view target, std::string_view body,
                          unsigned status) {
    const auto answer = world.call(method, target, body);
    INFO(method << ' ' << target << ' ' << answer.body);
    CHECK(answer.status == status);
    CHECK(answer.body.find("pw-1234") == std::string::npos);
  };
  silent("PATCH", "profiles/keys", R"([{"op":"replace","path":"/Description","value":"x"}])", 200);
  silent("PATCH", "profiles/keys", R"([{"op":"copy","from":"/Params/password","path":"/Description"}])", 403);
  silent("PATCH", "profiles/keys", R"([{"op":"test","path":"/Description","value":"x"}])", 403);
  silent("PATCH", "profiles/keys/params", R"([{"op":"add","path":"/a","value":1}])", 200);
  silent("PATCH", "profiles/keys/params", R"([{"op":"test","path":"/password","value":"pw-1234"}])", 403);
  silent("DELETE", "profiles/keys/params/password", "", 200);
  silent("DELETE", "profiles/keys", "", 200);
}

TEST_CASE("the Secret of users and machines is for who has getSecure, however one asks") {
  rights_world world;
  world.become_machine();
  const auto machine = "machines/" + std::string(machine_id);
  const auto own = world.secret_of(machine); // the agent needs its own
  CHECK(own.size() > 20);
  world.login = world.root;
  const auto users_secret = world.secret_of("users/rocketskates");
  CHECK(users_secret.size() > 20);
  CHECK(world.get("contents/BackingStore").body.find(own) != std::string::npos);
  world.become("reader",
               "[" + rights_world::claim("users,machines,contents", "list,get,update,delete") + "]");
  const auto look = [&](const net::http_response& answer) {
    INFO(answer.body);
    CHECK(answer.status == 200);
    CHECK(answer.body.find(own) == std::string::npos);
    CHECK(answer.body.find(users_secret) == std::string::npos);
    CHECK(answer.body.find("\"Secret\":\"\"") != std::string::npos);
  };
  for (const char* target : {"users", "users/rocketskates", "users?sort=Name", "users/reader", "machines",
                             "machines/Name:m1", "machines?slim=Params", "contents/BackingStore"})
    look(world.get(target));
  CHECK(world.get("contents/BackingStore").body.find("\"profiles\"") == std::string::npos); // not his to get
  const auto guess = [&](const std::string& value) {
    return world.call("PATCH", machine, R"([{"op":"test","path":"/Secret","value":")" + value + "\"}]")
        .status;
  };
  CHECK(guess(own) == 409);
  CHECK(guess("") == 200); // as he sees it, so that a whole object sent back as a test fits
  look(world.call("PATCH", machine, R"([{"op":"copy","from":"/Secret","path":"/Description"}])"));
  const auto whole = world.get(machine).body;
  look(world.call("PATCH", machine, R"([{"op":"test","path":"","value":)" + whole + R"(},
                                        {"op":"add","path":"/Description","value":"changed"}])"));
  look(world.call("PUT", machine, whole));
  world.login = world.root;
  CHECK(world.secret_of(machine) == own); // and nobody lost it
  world.login = system_world::basic("reader", "reader word");
  look(world.call("DELETE", machine));
}

namespace {

const std::string everything = R"([{"scope":"*","action":"*","specific":"*"}])";

/// Refused for want of a right that the request would give away.
void check_overreach(const net::http_response& answer) {
  INFO(answer.body);
  CHECK(answer.status == 403);
  CHECK(answer.body.find("users cannot grant permissions they do not have") != std::string::npos);
}

} // namespace

TEST_CASE("nobody gives what he has not: roles of users") {
  rights_world world;
  world.become("hd", "[" + rights_world::claim("users", "get,list,update,create") + "]");
  check_overreach(
      world.call("PATCH", "users/hd", R"([{"op":"replace","path":"/Roles","value":["of-hd","superuser"]}])"));
  check_overreach(world.call("PUT", "users/hd", R"({"Name":"hd","Roles":["superuser"]})"));
  check_overreach(world.call("POST", "users", R"({"Name":"twin","Roles":["superuser"]})"));
  // Whoever makes that role later would not know whom he gives it to.
  check_overreach(world.call("POST", "users", R"({"Name":"twin","Roles":["of-tomorrow"]})"));
  CHECK(world.call("POST", "users", R"({"Name":"twin","Roles":["of-hd"]})").status == 201);
  // What somebody has already is not given.
  CHECK(world.call("PATCH", "users/rocketskates", R"([{"op":"replace","path":"/Description","value":"x"}])")
            .status == 200);
  CHECK(world.get("system/cert").status == 403);
}

TEST_CASE("nobody gives what he has not: claims of roles and tasks") {
  rights_world world;
  world.become("ra", "[" + rights_world::claim("roles,tasks", "get,list,update,create") + "]");
  const auto role = [](std::string_view name, const std::string& claims) {
    return R"({"Name":")" + std::string(name) + R"(","Claims":)" + claims + "}";
  };
  check_overreach(world.call("POST", "roles", role("mine", everything)));
  check_overreach(world.call("PUT", "roles/of-ra", role("of-ra", everything)));
  check_overreach(world.call("PATCH", "roles/of-ra",
                             R"([{"op":"add","path":"/Claims/-","value":)" +
                                 rights_world::claim("profiles", "get") + "}]"));
  CHECK(world.call("POST", "roles", role("lesser", "[" + rights_world::claim("roles", "get") + "]")).status ==
        201);
  check_overreach(world.call("POST", "tasks", R"({"Name":"one","ExtraClaims":)" + everything + "}"));
  check_overreach(world.call("POST", "tasks", R"({"Name":"one","ExtraRoles":["superuser"]})"));
  CHECK(world.call("POST", "tasks", R"({"Name":"one","ExtraRoles":["lesser"]})").status == 201);
}

TEST_CASE("nobody gives what he has not: a content pack is no way around it") {
  rights_world world;
  const auto pack = [](std::string_view name, const std::string& sections) {
    return R"({"meta":{"Name":")" + std::string(name) + R"(","Version":"1"},"sections":{)" + sections + "}}";
  };
  const auto role = [&](std::string_view key) {
    return R"("roles":{")" + std::string(key) + R"(":{"Name":")" + std::string(key) + R"(","Claims":)" +
           everything + "}}";
  };
  const std::string user = R"("users":{"twin":{"Name":"twin","Roles":["superuser"]}})";
  REQUIRE(world.call("POST", "contents", pack("given", R"("roles":{"kept":{"Name":"kept"}})")).status == 201);
  world.become("packer", "[" + rights_world::claim("contents", "*") + "]");
  const auto refused = [&](std::string_view method, std::string_view target, const std::string& body) {
    const auto answer = world.call(method, target, body);
    INFO(answer.body);
    CHECK(answer.status == 403);
  };
  refused("POST", "contents?replaceWritable=true", pack("evil", role("of-packer")));
  refused("POST", "contents", pack("evil", user));
  refused("POST", "contents", pack("evil", R"("tenants":{"tt":{"Name":"tt","Users":["rocketskates"]}})"));
  refused("DELETE", "contents/given", "");
  CHECK(world.call("POST", "contents", pack("good", R"("profiles":{"pp":{"Name":"pp"}})")).status == 201);
  CHECK(world.call("DELETE", "contents/good", "").status == 204);
  world.become("roler", "[" + rights_world::claim("contents,roles,users", "*") + "]");
  check_overreach(world.call("POST", "contents?replaceWritable=true", pack("evil", role("of-roler"))));
  check_overreach(world.call("POST", "contents", pack("evil", user)));
  check_overreach(world.call(
      "POST", "contents",
      pack("evil", role("fresh") + "," + R"("users":{"twin":{"Name":"twin","Roles":["fresh"]}})")));
  refused("POST", "contents",
          pack("LocalStore", role("of-roler"))); // covered now, it would come back one day
  CHECK(world.get("system/cert").status == 403);
  CHECK(world.call("DELETE", "contents/given", "").status == 204);
}

TEST_CASE("nobody gives what he has not: tokens and passwords of others, and what signs tokens") {
  rights_world world;
  world.become("lesser", "[]");
  world.become("clerk", "[" + rights_world::claim("users", "token,password,get") + "," +
                            rights_world::claim("machines", "token") + "," +
                            rights_world::claim("preferences", "post,list") + "]");
  check_overreach(world.get("users/rocketskates/token"));
  check_overreach(world.call("PUT", "users/rocketskates/password", R"({"Password":"mine now"})"));
  CHECK(world.get("users/clerk/token").status == 200);
  CHECK(world.get("users/lesser/token").status == 200);
  CHECK(world.call("PUT", "users/lesser/password", R"({"Password":"forgotten"})").status == 200);
  const std::string secret = "0123456789abcdef0123456789abcdef";
  for (const char* name : {"baseTokenSecret", "systemGrantorSecret"})
    check_overreach(world.call("POST", "prefs", "{\"" + std::string(name) + "\":\"" + secret + "\"}"));
  CHECK(world.call("POST", "prefs", R"({"logLevel":"info"})").status == 200);
  const auto clerk = world.login;
  world.become_machine();
  world.login = clerk;
  check_overreach(world.get("machines/" + std::string(machine_id) + "/token"));
}

TEST_CASE("nobody gives what he has not: tenants, and who is bound by one") {
  rights_world world;
  world.become("landlord", "[" + rights_world::claim("tenants", "*") + "]");
  check_overreach(world.call("POST", "tenants", R"({"Name":"cage","Members":{},"Users":["rocketskates"]})"));
  world.login = world.root;
  world.become("bound", "[" + rights_world::claim("*", "*") + "]");
  world.login = world.root;
  REQUIRE(world
              .call("POST", "tenants",
                    R"({"Name":"house","Members":{"profiles":["ours"]},"Users":["bound","guest"]})")
              .status == 201);
  world.login = system_world::basic("landlord", "landlord word");
  check_overreach(world.call("PATCH", "tenants/house", R"([{"op":"replace","path":"/Users","value":[]}])"));
  CHECK(world.call("PATCH", "tenants/house", R"([{"op":"replace","path":"/Description","value":"x"}])")
            .status == 200);
  world.login = system_world::basic("bound", "bound word");
  REQUIRE(world.get("profiles/global").status == 404);
  check_overreach(world.call("PATCH", "tenants/house", R"([{"op":"replace","path":"/Users","value":[]}])"));
  check_overreach(world.call("POST", "users", R"({"Name":"free","Roles":["of-bound"]})"));
  check_overreach(world.get("users/rocketskates/token"));
  CHECK(world.call("POST", "users", R"({"Name":"guest","Roles":["of-bound"]})").status == 201);
}

TEST_CASE("passwords have a length that can be guarded and hashed") {
  rights_world world;
  const auto set = [&](std::size_t bytes) {
    return world
        .call("PUT", "users/rocketskates/password", R"({"Password":")" + std::string(bytes, 'p') + "\"}")
        .status;
  };
  CHECK(set(3) == 422);
  CHECK(set(1025) == 422);
  CHECK(world.get("info").status == 200); // the old one stands
  CHECK(set(4) == 200);
  world.login = system_world::basic("rocketskates", "pppp");
  CHECK(set(1024) == 200);
  world.login = system_world::basic("rocketskates", std::string(1024, 'p'));
  CHECK(world.get("info").status == 200);
}

TEST_CASE("names of content packs are names") {
  rights_world world;
  for (const char* name : {"../../etc", "<img src=x onerror=alert(1)>", "a/b", " x"})
    CHECK(world.call("POST", "contents", R"({"meta":{"Name":")" + std::string(name) + "\"}}").status == 422);
  for (const char* name : {"drp-community-content 4.8_x", "p"})
    CHECK(world.call("POST", "contents", R"({"meta":{"Name":")" + std::string(name) + "\"}}").status == 201);
}

TEST_CASE("C-08 a user called machines does not share the Idempotency-Keys of a machine") {
  rights_world world;
  world.become_machine();
  const auto agent = world.login;
  world.become("machines", "[" + rights_world::claim("profiles", "create") + "]");
  const std::string key = "k";
  const std::string as_machine = std::string(machine_id) + "/k";
  CHECK(world.call("POST", "profiles", R"({"Name":"pea"})", {{"idempotency-key", as_machine}}).status == 201);
  world.login = agent;
  const auto patched =
      world.call("PATCH", "machines/" + std::string(machine_id),
                 R"([{"op":"replace","path":"/Description","value":"x"}])", {{"idempotency-key", key}});
  INFO(patched.body);
  CHECK(patched.status == 200);
}

TEST_CASE("a client that wants its request in the log cannot raise an alarm there") {
  rights_world world;
  const auto ring = std::make_shared<log_ring>();
  const auto before = spdlog::default_logger();
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("holdfast", ring));
  for (const char* level : {"critical", "error", "warn", "info"})
    CHECK(world.call("GET", "info", "", {{"x-log-token", "find-me"}, {"x-log-request", level}}).status ==
          200);
  spdlog::set_default_logger(before);
  const auto lines = parsed(ring->text());
  int found = 0;
  for (const auto& line : lines.GetArray()) {
    if (json::text_at(line, "Message").find("find-me") == std::string_view::npos)
      continue;
    ++found;
    CHECK(json::text_at(line, "Level") == "info");
  }
  CHECK(found == 4);
}

TEST_CASE("the last user stays, since a node without users starts with the well-known password") {
  rights_world world;
  world.add_user("anna", "anna word", R"(["superuser"])");
  world.login = system_world::basic("anna", "anna word");
  REQUIRE(world.call("DELETE", "users/rocketskates").status == 200);
  CHECK(world.call("DELETE", "users/anna").status == 409);
  const std::string pack =
      R"({"meta":{"Name":"over"},"sections":{"users":{"anna":{"Name":"anna","Roles":["superuser"]}}}})";
  REQUIRE(world.call("POST", "contents?replaceWritable=true", pack).status == 201);
  CHECK(world.call("DELETE", "contents/over").status == 409);
  CHECK(world.call("PUT", "contents/over", R"({"meta":{"Name":"over"}})").status == 409);
  CHECK(world.get("info").status == 200);
}

TEST_CASE("a user that leaves with its content pack leaves no password behind") {
  rights_world world;
  const std::string pack = R"({"meta":{"Name":"team"},"sections":{"users":{"twin":{"Name":"twin"}}}})";
  REQUIRE(world.call("POST", "contents", pack).status == 201);
  REQUIRE(world.call("PUT", "users/twin/password", R"({"Password":"twin word"})").status == 200);
  REQUIRE(world.call("PUT", "contents/team", pack).status == 200);
  world.login = system_world::basic("twin", "twin word");
  CHECK(world.get("info").status == 200); // an update of the pack keeps it
  world.login = world.root;
  REQUIRE(world.call("DELETE", "contents/team").status == 204);
  REQUIRE(world.call("POST", "users", R"({"Name":"twin","Roles":["superuser"]})").status == 201);
  world.login = system_world::basic("twin", "twin word");
  CHECK(world.get("info").status == 403);
}

TEST_CASE("a restricted token sets no password that would give all rights") {
  rights_world world;
  world.login = "Bearer " + world.token("users/rocketskates/token?scope=users&action=password");
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password":"all of it"})").status == 403);
}

TEST_CASE("a machine's token works on the jobs of its own machine alone") {
  rights_world world;
  const std::string other = "99999999-2222-3333-4444-555555555555";
  const auto job_of = [&](std::string_view machine) {
    return world.call("POST", "jobs", R"({"Machine":")" + std::string(machine) + "\"}");
  };
  REQUIRE(world.call("POST", "tasks", R"({"Name":"one"})").status == 201);
  REQUIRE(world.call("POST", "machines", R"({"Uuid":")" + other + R"(","Name":"m2","Tasks":["one","one"]})")
              .status == 201);
  auto job = parsed(job_of(other).body);
  const auto foreign = "jobs/" + std::string(json::text_at(job, "Uuid"));
  const std::string fail = R"([{"op":"replace","path":"/State","value":"failed"}])";
  world.become_machine();
  const auto agent = world.login;
  world.login = world.root;
  REQUIRE(
      world
          .call(
              "PATCH", "machines/" + std::string(machine_id),
              R"([{"op":"replace","path":"/Tasks","value":["one"]},{"op":"replace","path":"/CurrentTask","value":-1}])")
          .status == 200);
  world.login = agent;
  CHECK(job_of(other).status == 403);
  CHECK(world.get(foreign + "/log").status == 403);
  CHECK(world.call("PUT", foreign + "/log", "x").status == 403);
  CHECK(world.call("PATCH", foreign, fail).status == 403);
  CHECK(world.get(foreign).status == 403);
  CHECK(world.get("jobs").body == "[]");
  CHECK(world.get("meta/" + foreign).status == 403);
  CHECK(world.get(foreign + "/plugin_actions").status == 403);
  CHECK(world.call("PATCH", "meta/" + foreign, R"([{"op":"add","path":"/a","value":"b"}])").status == 403);
  CHECK(world.call("PATCH", foreign, R"([{"op":"test","path":"/State","value":"guess"}])").status == 403);
  const auto made = job_of(machine_id);
  INFO(made.body);
  REQUIRE(made.status == 201);
  job = parsed(made.body);
  const auto own = "jobs/" + std::string(json::text_at(job, "Uuid"));
  CHECK(world.call("PUT", own + "/log", "x").status == 204);
  CHECK(world.get(own + "/log").status == 200);
  CHECK(world.get(own).status == 200);
  CHECK(world.get("meta/" + own).status == 200);
  CHECK(world.call("PATCH", own, fail).status == 200);
}
