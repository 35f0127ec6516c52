// When the cluster's certificate is made anew, what it says, and what a start finds of it.
#include "actors/cluster/upkeep/certificate_rules.hpp"

#include "fake_files.hpp"
#include "net/tls/signature.hpp"
#include "nodefiles/certificate_file.hpp"

#include <doctest/doctest.h>

namespace holdfast::cluster::certificate_test {

namespace {

using namespace std::chrono_literals;

constexpr auto year = 24h * 365;
const auto now = std::chrono::system_clock::now();

msg::cluster_facts founded_facts() {
  msg::cluster_facts out;
  out.global.emplace();
  out.global->format = 2;
  out.global->ha_id = "testers";
  out.global->virt_addr = "10.0.0.9/24";
  out.global->server_hostname = "node-1";
  out.global->consensus_enabled = true;
  return out;
}

/// What the active writes.
void take(msg::cluster_facts& facts, const msg::certificate_record& next) {
  facts.certificate = next;
  facts.global->api_fingerprint = net::pem_fingerprint(next.cert);
}

} // namespace

TEST_CASE("the cluster's certificate names it for ten years and stays while its names do") {
  auto facts = founded_facts();
  const auto first = next_certificate(facts, now);
  REQUIRE(first);
  CHECK_FALSE(first->given);
  CHECK_NOTHROW(static_cast<void>(net::make_api_context({first->cert, first->key})));
  const auto shown = net::read_certificate(first->cert);
  CHECK(shown.info().ips == std::vector<std::string>{"10.0.0.9"});
  CHECK(shown.info().dns == std::vector<std::string>{"node-1", "testers"});
  CHECK(shown.info().not_before <= now);
  CHECK(shown.info().not_after > now + 3649 * 24h);
  CHECK(shown.info().not_after < now + 3651 * 24h);
  take(facts, *first);
  CHECK_FALSE(next_certificate(facts, now));
  CHECK_FALSE(next_certificate(facts, now + 9 * year));
  CHECK(next_certificate(facts, now + 11 * year));
  auto locked = facts;
  locked.certificate = {};
  CHECK_FALSE(next_certificate(locked, now)); // it is sealed, not gone
  facts.global->virt_addr = "10.0.0.10/24";
  const auto moved = next_certificate(facts, now);
  REQUIRE(moved);
  CHECK(net::read_certificate(moved->cert).info().ips == std::vector<std::string>{"10.0.0.10"});
}

TEST_CASE("the cluster's certificate follows added names, and not a clock that is behind") {
  auto facts = founded_facts();
  take(facts, next_certificate(facts, now).value());
  CHECK_FALSE(next_certificate(facts, now - 10h));
  CHECK_FALSE(next_certificate(facts, {})); // 1970
  take(facts, next_certificate(facts, now, {"api.example.org"}).value());
  CHECK(net::read_certificate(facts.certificate.cert).info().dns.back() == "api.example.org");
  CHECK_FALSE(next_certificate(facts, now, {"api.example.org"}));
  CHECK(next_certificate(facts, now));
}

TEST_CASE("an operator's certificate stays, whatever the cluster is called") {
  auto facts = founded_facts();
  const auto pair = net::make_self_signed(net::names_among({"www.example.org"}));
  take(facts, {.cert = pair.cert, .key = pair.key, .given = true});
  CHECK_FALSE(next_certificate(facts, now));
  CHECK_FALSE(next_certificate(facts, now + 11 * year));
  facts.global->api_fingerprint.clear(); // the cluster's settings were written anew after a disaster
  CHECK(next_certificate(facts, now) == facts.certificate);
}

TEST_CASE("a node that stands alone has no certificate of a cluster") {
  msg::cluster_facts facts;
  CHECK_FALSE(next_certificate(facts, now));
  facts.global.emplace();
  CHECK_FALSE(next_certificate(facts, now));
}

TEST_CASE("a start finds the certificate that was shown last, and none in a damaged file") {
  test::fake_files files;
  const msg::certificate_record record{.cert = "a certificate", .key = "its key", .given = true};
  CHECK(load_certificate(files, "/base") == msg::certificate_record{});
  CHECK(save_certificate(files, "/base", record).empty());
  CHECK(load_certificate(files, "/base") == record);
  files.place("/base/raft/certificate.json", "{\"Cert\":");
  CHECK(load_certificate(files, "/base") == msg::certificate_record{});
}

} // namespace holdfast::cluster::certificate_test
