// Who may link up with whom: certificates, roots, clocks, admission.
#include "peer_fixture.hpp"

#include <openssl/ssl.h>

namespace holdfast::net::test {

TEST_CASE("TLS-02 a certificate from a root that is not ours is refused, and both sides say so") {
  const auto foreign = make_root("c1", system_clock::now());
  // The caller trusts us, we do not trust it: the verdict arrives as an alert after its handshake.
  const auto seen = refused_with(credentials_of("b", "127.0.0.3", foreign, {root_one().cert, foreign.cert}));
  CHECK(seen.trouble == dial_trouble::tls);
  CAPTURE(seen.message);
  CHECK(has(seen.message, "does not trust the root"));
  // The caller does not trust us.
  const auto ours = refused_with(credentials_of("b", "127.0.0.3", foreign, {foreign.cert}));
  CHECK(ours.trouble == dial_trouble::tls);
  CAPTURE(ours.message);
  CHECK(has(ours.message, "not among this cluster's roots"));
}

TEST_CASE("TLS-10 an expired certificate, and one for another IP, are refused") {
  const auto old_root = make_root("c1", system_clock::now() - 72h, 1, 1000h);
  pair_fixture fixture;
  fixture.a.net->set_credentials(
      credentials_of("a", "127.0.0.2", root_one(), {root_one().cert, old_root.cert}));
  const std::vector<certificate> both{root_one().cert, old_root.cert};
  member expired(fixture.io, settings_of("b", "127.0.0.3"),
                 credentials_of("b", "127.0.0.3", old_root, both, system_clock::now() - 48h));
  const auto first = expired.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !expired.seen.failed.empty(); });
  CAPTURE(expired.seen.failed[0].message);
  CHECK(has(expired.seen.failed[0].message, "expired"));
  CHECK(expired.seen.failed[0].trouble == dial_trouble::tls);
  const auto wrong = refused_with(credentials_of("b", "127.0.0.99"));
  CHECK(wrong.trouble != dial_trouble::refused);
  pair_fixture other; // and the caller checks the listener's address
  other.a.net->set_credentials(credentials_of("a", "127.0.0.77"));
  const auto dialler = other.b.net->dial("a", other.at, link_purpose::raft);
  until(other.io, [&] { return !other.b.seen.failed.empty(); });
  CHECK(has(other.b.seen.failed[0].message, "is for 127.0.0.77"));
}

TEST_CASE("TLS-12 a certificate from the future names the clocks") {
  const auto future = refused_with(
      credentials_of("b", "127.0.0.3", root_one(), {root_one().cert}, system_clock::now() + 25h));
  CHECK(future.trouble == dial_trouble::tls);
  CAPTURE(future.message);
  CHECK(has(future.message, "check both clocks"));
  pair_fixture fixture;
  fixture.a.net->set_credentials(
      credentials_of("a", "127.0.0.2", root_one(), {root_one().cert}, system_clock::now() + 25h));
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.b.seen.failed.empty(); });
  CAPTURE(fixture.b.seen.failed[0].message);
  CHECK(has(fixture.b.seen.failed[0].message, "clocks of the two hosts differ"));
}

TEST_CASE(
    "TLS-09 TLS-12 members link under a root that ended long ago, and with clocks that are hours apart") {
  const auto old_root = make_root("c1", system_clock::now() - 24h * 400);
  const std::vector<certificate> only{old_root.cert};
  pair_fixture fixture;
  fixture.a.net->set_credentials(credentials_of("a", "127.0.0.2", old_root, only, system_clock::now() + 23h));
  fixture.b.net->set_credentials(credentials_of("b", "127.0.0.3", old_root, only, system_clock::now() - 47h));
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
  CHECK(fixture.a.seen.up[0]->root_fingerprint() == old_root.cert.info().fingerprint);
}

TEST_CASE(
    "REM-07 TLS-11 whoever has a root's key links up in no member's name, without that member's own key") {
  auto known = std::make_shared<msg::trust_facts>();
  auto of_a = credentials_of("a", "127.0.0.2");
  auto of_b = credentials_of("b", "127.0.0.3");
  known->keys = {{"a", of_a.own.key.public_raw()}, {"b", of_b.own.key.public_raw()}};
  of_a.trust = of_b.trust = known;
  pair_fixture fixture;
  fixture.a.net->set_credentials(of_a);
  fixture.b.net->set_credentials(credentials_of("b", "127.0.0.3")); // another key under the same root
  const auto forged = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io,
        [&] { return fixture.a.net->stats().handshakes_refused > 0 && !fixture.b.seen.failed.empty(); });
  CHECK(fixture.a.seen.up.empty());
  CHECK(fixture.b.seen.up.empty());
  CHECK(has(fixture.b.seen.failed[0].message, "holdfast system ha enroll")); // TLS-08: it may be that member
  fixture.b.net->set_credentials(of_b);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });

  pair_fixture other; // and the caller looks at the listener's key
  other.a.net->set_credentials(credentials_of("a", "127.0.0.2"));
  other.b.net->set_credentials(of_b);
  const auto dialler = other.b.net->dial("a", other.at, link_purpose::raft);
  until(other.io, [&] { return !other.b.seen.failed.empty(); });
  CHECK(has(other.b.seen.failed[0].message, "does not match that member's key"));
  CHECK(other.b.seen.up.empty());
}

TEST_CASE("where addresses do not count, a node behind NAT is believed by its certificate") {
  pair_fixture fixture;
  auto of_a = credentials_of("a", "127.0.0.2");
  of_a.any_address = true;
  fixture.a.net->set_credentials(of_a);
  fixture.b.net->set_credentials(credentials_of("b", "127.0.0.9"));
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
}

TEST_CASE("REM-07 whoever calls in a member's name without its key is noted once, however often he calls") {
  auto known = std::make_shared<msg::trust_facts>();
  auto of_a = credentials_of("a", "127.0.0.2");
  known->keys = {{"b", credentials_of("b", "127.0.0.3").own.key.public_raw()}};
  of_a.trust = known;
  of_a.refusals = std::make_shared<refusal_book>();
  pair_fixture fixture;
  fixture.a.net->set_credentials(of_a);
  const auto forged = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return of_a.refusals->count_of(refusal::wrong_key) > 2; });
  const auto noted = of_a.refusals->take();
  REQUIRE(noted.size() == 1);
  CHECK(noted[0].node_id == "b");
}

TEST_CASE("TLS-01 neither TLS 1.2 nor a caller without a certificate gets in") {
  pair_fixture fixture;
  for (const bool old : {true, false}) {
    within(fixture.io, [&]() -> asio::awaitable<void> {
      asio::ssl::context context(asio::ssl::context::tls_client);
      if (old)
        SSL_CTX_set_max_proto_version(context.native_handle(), TLS1_2_VERSION);
      tls_stream stream(fixture.io, context);
      co_await stream.next_layer().async_connect(to_endpoint(fixture.at), asio::use_awaitable);
      error_code ec;
      co_await stream.handshake(tls_stream::client, ec);
      if (old) {
        CHECK(ec);
        co_return;
      }
      char byte = 0;
      co_await stream.async_read_some(asio::buffer(&byte, 1), asio::redirect_error(asio::use_awaitable, ec));
      CHECK(has(ec.message(), "certificate required"));
    });
  }
  until(fixture.io, [&] { return fixture.a.net->stats().handshakes_refused == 2; });
}

TEST_CASE("a hello that does not fit is refused by name and counted, before any frame is looked at") {
  peer_stats stats;
  const auto cluster =
      refused_with(credentials_of("b", "127.0.0.3"), "b", "127.0.0.3", "other", "a", 1, &stats);
  CHECK(cluster.trouble == dial_trouble::hello);
  CHECK((cluster.refusal == hello_verdict::wrong_cluster));
  CHECK(has(cluster.message, "wrong cluster: this node belongs to cluster c1, not to other"));
  CHECK(stats.hellos_refused >= 1);
  CHECK(stats.handshakes_refused == 0);
  const auto receiver = refused_with(credentials_of("b", "127.0.0.3"), "b", "127.0.0.3", "c1", "z");
  CHECK(has(receiver.message, "wrong receiver"));
  const auto sender = refused_with(credentials_of("b", "127.0.0.3"), "impostor");
  CHECK(has(sender.message, "wrong sender: the certificate belongs to node b"));
  const auto protocol = refused_with(credentials_of("b", "127.0.0.3"), "b", "127.0.0.3", "c1", "a", 9);
  CHECK(has(protocol.message, "upgrade the older one"));
}

TEST_CASE(
    "TLS-11 the admission policy refuses with its own words, and live links of the removed can be closed") {
  pair_fixture fixture;
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
  fixture.a.net->set_admission([](const std::string& id, link_purpose) -> std::optional<std::string> {
    return id == "b" ? std::optional<std::string>("you were removed") : std::nullopt;
  });
  fixture.a.net->close_links([](const peer_link& link) { return link.peer_id() == "b"; }, "removed");
  until(fixture.io, [&] { return !fixture.b.seen.failed.empty(); });
  CHECK(fixture.a.seen.down.at(0) == "removed");
  CHECK(has(fixture.b.seen.failed[0].message, "not admitted: you were removed"));
}

TEST_CASE("a network that is destroyed at any step of a handshake does not ask its admission policy again") {
  for (const bool listener : {true, false}) {
    for (int steps = 0, asked = 0; asked == 0; ++steps) {
      CAPTURE(listener);
      CAPTURE(steps);
      pair_fixture fixture;
      auto& net = listener ? fixture.a.net : fixture.b.net;
      net->set_admission([&](const std::string&, link_purpose) {
        CHECK(net != nullptr);
        ++asked;
        return std::optional<std::string>();
      });
      const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
      for (int step = 0; step < steps && asked == 0; ++step)
        REQUIRE(fixture.io.run_one_for(timing::deadline) == 1);
      net.reset();
      fixture.io.poll();
    }
  }
}

TEST_CASE("TLS-06 a swap of credentials leaves live links alone and rules the next handshake") {
  pair_fixture fixture;
  const auto dialler = fixture.b.net->dial("a", fixture.at, link_purpose::raft);
  until(fixture.io, [&] { return !fixture.a.seen.up.empty() && !fixture.b.seen.up.empty(); });
  fixture.a.net->set_credentials(credentials_of("a", "127.0.0.2", root_two(), {root_two().cert}));
  fixture.b.seen.up[0]->send(2, 0, "still here");
  until(fixture.io, [&] { return !fixture.a.seen.frames.empty(); });
  fixture.a.net->close_links(
      [](const peer_link& link) { return link.root_fingerprint() == root_one().cert.info().fingerprint; },
      "its root is gone");
  until(fixture.io, [&] { return !fixture.b.seen.failed.empty(); });
  CHECK(fixture.b.seen.failed[0].trouble == dial_trouble::tls);
  fixture.b.net->set_credentials(
      credentials_of("b", "127.0.0.3", root_two(), {root_one().cert, root_two().cert}));
  until(fixture.io, [&] { return fixture.b.seen.up.size() == 2; });
  CHECK(fixture.b.seen.up[1]->root_fingerprint() == root_two().cert.info().fingerprint);
  CHECK_THROWS_AS(
      fixture.b.net->set_credentials(credentials_of("b", "127.0.0.3", root_one(), {root_two().cert})),
      identity_error);
}

} // namespace holdfast::net::test
