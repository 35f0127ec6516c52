// Who is given the cluster's roots: a member that signs a fresh challenge with its own key, once, and nobody else.
#include "tests/unit/cluster/asked_member.hpp"
#include "util/json_text.hpp"

#include <doctest/doctest.h>

namespace holdfast::cluster {
namespace {

using test::asked_member;

std::string challenge_of(const cluster::test::wire_answer& answer) {
  rapidjson::Document doc;
  REQUIRE(msg::parse_object(answer.json, doc));
  return msg::text_at(doc, "Challenge");
}

std::string first_words() {
  return msg::json_object().text("RaftID", to_string(test::asking_id)).take();
}

/// The second message, as actors/cluster/trust_exchange.hpp says.
std::string question(const asked_member& to, const std::string& challenge, const net::private_key& key,
                     const std::string& fingerprint = test::shown_fingerprint) {
  const std::string nonce(32, 'b');
  const auto self = to_string(test::asking_id);
  const auto signature =
      net::sign(key, "holdfast trust 1|" + to.cluster_id() + "|" + self + "|" + to_string(test::asked_id) +
                         "|" + challenge + "|" + nonce + "|" + fingerprint);
  const std::string bytes(signature.begin(), signature.end());
  return msg::json_object()
      .text("RaftID", self)
      .text("Challenge", challenge)
      .text("Nonce", nonce)
      .text("Signature", net::to_base64(bytes))
      .take();
}

} // namespace

TEST_CASE("TLS-07 a member that proves itself is given the roots once") {
  const auto key = net::private_key::generate();
  asked_member asked(key);
  const auto good = question(asked, challenge_of(asked.ask(first_words())), key);
  const auto given = asked.ask(good);
  CHECK(given.status == 200);
  CHECK(given.json.find("Roots") != std::string::npos);
  CHECK(asked.ask(good).status == 403); // somebody who listened
}

TEST_CASE("TLS-07 nobody else is given the roots") {
  const auto key = net::private_key::generate();
  asked_member asked(key);
  const auto fresh = [&] { return challenge_of(asked.ask(first_words())); };
  CHECK(asked.ask(question(asked, fresh(), net::private_key::generate())).status == 403);
  CHECK(asked.ask(question(asked, fresh(), key, std::string(64, 'c'))).status ==
        403); // through somebody in the path
  CHECK(asked.ask(question(asked, "0123456789abcdef", key)).status == 403);
  CHECK(asked.ask(R"({"RaftID":"00000000-0000-0001-0000-000000000009"})").status == 403);
}

TEST_CASE("REM-09 a removed member is told so, signed for its own question alone") {
  const auto key = net::private_key::generate();
  asked_member asked(key);
  const std::string nonce(32, 'b');
  const auto question =
      msg::json_object().text("RaftID", to_string(test::asking_id)).text("Nonce", nonce).take();
  CHECK(asked.ask(question).json.find("Removed") == std::string::npos);
  asked.remove_asking();
  rapidjson::Document doc;
  REQUIRE(msg::parse_object(asked.ask(question).json, doc));
  CHECK(msg::flag_at(doc, "Removed"));
  const auto signature = net::from_base64(msg::text_at(doc, "Signature"));
  REQUIRE(signature);
  const auto text = "holdfast trust 0|" + asked.cluster_id() + "|" + to_string(test::asking_id) + "|" +
                    to_string(test::asked_id) + "|" + nonce + "|" + test::shown_fingerprint;
  CHECK(asked.own_key().signed_this(text, *signature));
  CHECK(asked.ask(first_words()).status == 403); // nothing to sign: no question of its own
}

TEST_CASE("TLS-07 whoever asks too often is refused, and keeps no member out") {
  const auto key = net::private_key::generate();
  asked_member asked(key);
  const auto wrong = question(asked, "1.x", net::private_key::generate());
  unsigned refused = 0;
  for (int i = 0; i < 12; ++i) { // within two seconds at most
    refused += asked.ask(wrong, "192.0.2.1").status == 429 ? 1 : 0;
    CHECK(asked.ask(first_words(), "192.0.2.1").status == 200); // costs nothing, and nothing is kept of it
  }
  CHECK(refused >= 2);
  CHECK(asked.ask(question(asked, challenge_of(asked.ask(first_words())), key)).status == 200);
}

TEST_CASE("REM-07 who follows a leader asks nobody for roots: it might be a removed member") {
  asked_member member(net::private_key::generate());
  CHECK(member.asks_other(false));
  CHECK_FALSE(member.asks_other(true));
}

} // namespace holdfast::cluster
