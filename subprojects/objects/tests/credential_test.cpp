// What a user proves himself by, and what his claims allow (contract §1). Pure.
#include "crypto/api_token.hpp"
#include "objects/access/auth_throttle.hpp"
#include "objects/access/authorization.hpp"
#include "objects/access/claims.hpp"
#include "objects/access/login_line.hpp"
#include "objects/access/password_hash.hpp"
#include "objects/text/time_span.hpp"
#include "util/base64.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

using namespace holdfast::api;
namespace msg = holdfast::msg;
namespace net = holdfast::net;
using namespace std::chrono_literals;

TEST_CASE("C-08 what tells two passwords apart under a key is as slow as their hash, and each key's own") {
  const auto digest = slow_digest("pass word", "rocketskates/k");
  CHECK(digest.size() == 32);
  CHECK(digest == slow_digest("pass word", "rocketskates/k"));
  CHECK(digest != slow_digest("pass word", "rocketskates/l"));
  CHECK(digest != slow_digest("pass wort", "rocketskates/k"));
}

TEST_CASE("§1.2 spans are read as the client writes them") {
  const auto span = [](const char* text) { return parse_span(text, 1s); };
  CHECK(span("600") == 600s);
  CHECK(span("250ms") == 250ms);
  CHECK(span("1.5h") == 90min);
  CHECK(span("3y") == 24h * 365 * 3);
  CHECK(span("2mo") == 24h * 60);
  CHECK(span("2m") == 2min);
  CHECK(span("never") == 24h * 36500);
  CHECK(parse_span("3", 1ms) == 3ms);
  for (const char* bad :
       {"", "cow", "-1", "1x", "1 2", "nan", "inf", "101y", "99999999999999999999", "1h30"}) {
    CAPTURE(bad);
    CHECK_FALSE(span(bad).has_value());
  }
}

TEST_CASE("§1.2 scrypt hashes: RFC 7914's vector, own hashes, and texts that match nothing") {
  CHECK(password_matches("pleaseletmein",
                         "16384$8$1$536f6469756d43686c6f72696465$"
                         "7023bdcb3afd7348461c06cd81fd38ebfda8fbba904f8e3ea9b543f6545da1f2"
                         "d5432955613f0fcf62d49705242a9af9e61e85dc0d651e40dfcf017b45575887"));
  const auto hash = hash_password("secret", {2, 1, 1});
  CHECK(password_matches("secret", hash));
  CHECK_FALSE(password_matches("secret ", hash));
  CHECK_FALSE(password_matches("", hash));
  for (const char* bad :
       {"12", "", "16384$8$1$00$", "3$8$1$00$00112233445566778899aabbccddeeff",
        "1073741824$8$1$00$00112233445566778899aabbccddeeff", "2$1$1$00$00112233445566778899aabbccddeef",
        "2$1$1$00$00112233445566778899aabbccddeeff$"})
    CHECK_FALSE(password_matches("secret", bad));
}

TEST_CASE("§1.1 the Authorization header") {
  const auto pair = [](const std::string& header) -> std::string {
    const auto out = parse_authorization(header);
    if (!out)
      return "none";
    if (const auto* basic = std::get_if<basic_credential>(&*out))
      return basic->user + "|" + basic->password;
    return "bearer " + std::get<bearer_credential>(*out).token;
  };
  CHECK(pair("Basic " + holdfast::net::to_base64("a:b:c")) == "a|b:c");
  CHECK(pair("bAsIc   " + holdfast::net::to_base64("a:")) == "a|");
  CHECK(pair("Bearer xyz") == "bearer xyz");
  for (const auto& bad :
       {std::string("Basic"), std::string("Basic "), "Basic " + holdfast::net::to_base64("ab"),
        "Basic " + holdfast::net::to_base64(":b"), std::string("Bearer "), std::string("Digest x"),
        "Bearer " + std::string(20000, 'x')})
    CHECK(pair(bad) == "none");
  CHECK(std::holds_alternative<basic_credential>(*parse_query_token("user:pass")));
  CHECK(std::holds_alternative<bearer_credential>(*parse_query_token("hf1.x.y")));
}

TEST_CASE("§1.2 tokens hold what was put in, for their life, under their key") {
  const msg::system_secrets secrets{std::string(32, 'a'), std::string(32, 'b')};
  net::token_claims claims;
  claims.user = "f\"red";
  claims.grantor = "g";
  claims.issued_s = 1;
  claims.expires_s = 100;
  claims.user_ref = net::secret_reference(secrets, "f\"red", "s");
  claims.grantor_ref = net::grantor_reference(secrets, "g", "s");
  claims.scope = "users";
  claims.roles = {"r1", "r2"};
  const auto token = net::issue_token(secrets, claims);
  const auto back = *net::open_token(secrets, token, 99);
  CHECK(back.user == claims.user);
  CHECK(back.roles == claims.roles);
  CHECK(back.scope == "users");
  CHECK(net::open_token(secrets, token, 100).error() == "Token is expired");
  const std::string foreign = "No valid key specified";
  CHECK(net::open_token({std::string(32, 'c'), ""}, token, 1).error() == foreign);
  CHECK(net::open_token({"", ""}, token, 1).error() == foreign);
  for (std::size_t at = 0; at < token.size(); ++at) {
    auto forged = token;
    forged[at] = forged[at] == 'A' ? 'B' : 'A';
    REQUIRE_FALSE(net::open_token(secrets, forged, 1));
  }
  CHECK(claims.user_ref != net::secret_reference(secrets, "f\"red", "t"));
  CHECK(claims.user_ref != net::secret_reference(secrets, "g", "s"));
  CHECK(claims.grantor_ref != net::grantor_reference({secrets.base_token, "x"}, "g", "s"));
}

TEST_CASE("§1.4 containment of claims") {
  struct row {
    const char* scope;
    const char* action;
    const char* specific;
    const char* want_action;
    const char* want_specific;
    bool good;
  };
  const row rows[] = {
      {"users", "get", "*", "get", "fred", true},
      {"users", "get", "", "get", "fred", true},
      {"users", "get", "fred", "get", "fred", true},
      {"users", "get", "fred", "get", "*", false},
      {"users", "get", "fred", "get", "", false},
      {"users", "get, list", "fred,anna", "list", "anna", true},
      {"users", "action", "*", "action:x", "a", true},
      {"users", "action:x", "*", "action:y", "a", false},
      {"users", "action:x", "*", "action", "a", false},
      {"users", "update", "*", "update:/A/b", "a", true},
      {"users", "update:/A", "*", "update:/A/b", "a", true},
      {"users", "update:/A", "*", "update:/AB", "a", false},
      {"users", "update:/A/b", "*", "update:/A", "a", false},
      {"users", "action", "*", "actions", "a", false},
      {"*", "*", "*", "password", "a", true},
      {"roles", "*", "*", "get", "a", false},
      {"users", "", "*", "get", "a", false},
  };
  for (const auto& one : rows) {
    CAPTURE(one.action);
    CAPTURE(one.want_action);
    CHECK(contains(make_claim(one.scope, one.action, one.specific), "users", one.want_action,
                   one.want_specific) == one.good);
  }
  CHECK(contains_all(all_claims(), {make_claim("a,b", "c", "d")}));
  CHECK_FALSE(contains_all({make_claim("a", "c", "d")}, {make_claim("a,b", "c", "d")}));
  CHECK_FALSE(contains_all({make_claim("a", "c", "d")}, all_claims()));
}

TEST_CASE("wrong passwords are slowed down gently and forgiven") {
  auth_throttle throttle;
  for (int i = 0; i < 3; ++i)
    CHECK(throttle.failed("1.2.3.4", 1000).wait == 0ms);
  CHECK(throttle.closed_for("1.2.3.4", 1000) == 0ms);
  CHECK(throttle.failed("1.2.3.4", 1000).wait == 100ms);
  CHECK(throttle.closed_for("1.2.3.4", 1030) == 70ms);
  CHECK(throttle.closed_for("1.2.3.4", 1100) == 0ms);
  CHECK(throttle.failed("1.2.3.4", 1000).wait == 200ms);
  for (int i = 0; i < 20; ++i)
    CHECK(throttle.failed("1.2.3.4", 1000).wait <= 2000ms);
  CHECK(throttle.closed_for("1.2.3.4", 1000) == 2000ms);
  CHECK(throttle.closed_for("5.6.7.8", 1000) == 0ms);
  CHECK(throttle.failed("5.6.7.8", 1000).wait == 0ms);
  CHECK(throttle.failed("1.2.3.4", 70000).wait == 0ms);
  throttle.succeeded("1.2.3.4");
  for (int i = 0; i < 5000; ++i)
    throttle.failed(std::to_string(i), 1000);
  CHECK(throttle.size() <= 1024);
}

namespace {

struct logins {
  explicit logins(std::size_t places) : line(places) {}
  login_line line;
  std::vector<std::unique_ptr<login_line::asker>> all;

  login_line::asker& ask(const std::string& address, bool known = false) {
    all.push_back(std::make_unique<login_line::asker>(login_line::asker{address, known, {}}));
    if (!line.join(*all.back()))
      all.back()->what = login_line::outcome::pushed_out;
    return *all.back();
  }
};

constexpr auto chosen = login_line::outcome::chosen;
constexpr auto pushed_out = login_line::outcome::pushed_out;
constexpr auto waiting = login_line::outcome::waiting;

} // namespace

TEST_CASE("an address that fills the line of logins delays another by one check") {
  logins in(8);
  for (int i = 0; i < 20; ++i)
    in.ask("flood");
  CHECK(in.line.size() == 8);
  const auto& honest = in.ask("honest");
  CHECK(honest.what == waiting);
  CHECK(in.all[7]->what == pushed_out);
  CHECK(in.line.choose());
  CHECK(in.all[0]->what == chosen);
  CHECK(in.line.choose());
  CHECK(honest.what == chosen);
}

TEST_CASE("behind one address whoever has logged in before comes first, also into a full line") {
  logins in(4);
  for (int i = 0; i < 20; ++i)
    in.ask("balancer");
  const auto& known = in.ask("balancer", true);
  CHECK(known.what == waiting);
  CHECK(in.ask("balancer").what == pushed_out);
  CHECK(in.line.choose());
  CHECK(known.what == chosen);
  for (int i = 0; i < 4; ++i)
    in.ask("balancer", true);
  CHECK(in.ask("balancer", true).what == pushed_out); // among equals the first come stay
}

TEST_CASE("who leaves the line of logins leaves no gap") {
  logins in(4);
  auto& left = in.ask("a");
  const auto& next = in.ask("b");
  in.line.leave(left);
  in.line.leave(left);
  CHECK(in.line.choose());
  CHECK(next.what == chosen);
  CHECK_FALSE(in.line.choose());
  CHECK(in.line.size() == 0);
}
