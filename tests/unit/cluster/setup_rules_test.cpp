// The pure rules behind ha init, ha join and ha renumber.
#include "nodefiles/join_token.hpp"
#include "nodefiles/renumbering.hpp"

#include <doctest/doctest.h>

#include <map>

namespace holdfast::cluster::setup_test {

host_facts host_with(std::vector<std::string> eth0, std::vector<std::string> eth1 = {}) {
  return {{{"lo", 1, "", true, true, false, {"127.0.0.1/8"}},
           {"eth0", 2, "", true, false, true, std::move(eth0)},
           {"eth1", 3, "", true, false, true, std::move(eth1)}},
          "one"};
}

std::string outcome_of(const msg::result<std::string>& choice) {
  return choice ? *choice : "error";
}

TEST_CASE("address rules map every form of an address and nothing else") {
  const net::address_rules rules{"10.0.0.0/23=10.8.2.0/23", "fd00::9=fd01::9/48",
                                 "10.5.0.1:8093=10.6.0.1:9093"};
  CHECK(net::check_address_rules(rules).empty());
  for (const auto& [from, to] :
       std::map<std::string, std::string>{{"10.0.1.7", "10.8.3.7"},
                                          {"10.0.2.7", "10.0.2.7"},
                                          {"10.0.0.9/32@eth1", "10.8.2.9/32@eth1"},
                                          {"https://10.5.0.1:8092", "https://10.6.0.1:8092"},
                                          {"10.5.0.1:8093", "10.6.0.1:9093"},
                                          {"10.5.0.1:7093", "10.5.0.1:7093"},
                                          {"FD00:0::9/64", "fd01::9/48"},
                                          {"one.test:8093", "one.test:8093"}}) {
    CHECK(net::map_address(rules, from) == to);
    CHECK(net::map_address(rules, to) == to);
  }
  for (const auto* bad : {"10.0.0.1", "10.0.0.1=", "a=b", "10.0.0.0/24=10.1.0.0/16", "10.0.0.0/24=10.1.0.1",
                          "10.0.0.0/24=fd00::/24"})
    CHECK_FALSE(net::check_address_rules({bad}).empty());
  CHECK_FALSE(net::check_address_rules({"10.0.0.1=10.0.0.2", "10.0.0.2=10.0.0.3"}).empty());
}

TEST_CASE("an address or interface is inferred only when one fits") {
  const auto host = host_with({"10.0.0.1/24", "10.0.0.9/32", "fe80::1/64", "fd00::1/64"}, {"172.17.0.1/16"});
  CHECK(outcome_of(choose_address(host, "127.0.0.1", "10.0.0.9", {"10.0.0.9/24"})) == "10.0.0.1");
  CHECK(outcome_of(choose_address(host, "172.17.0.1", "10.0.0.2", {})) == "172.17.0.1");
  CHECK(outcome_of(choose_address(host, "", "fd99::2", {})) == "fd00::1");
  CHECK(outcome_of(choose_address(host, "", "192.0.2.1", {})) == "error");
  CHECK(outcome_of(choose_interface(host, {"172.17.0.9/32"}, "10.0.0.1")) == "eth1");
  CHECK(outcome_of(choose_interface(host, {"192.0.2.9/24"}, "10.0.0.1")) == "error");
  const auto twice = host_with({"10.0.0.1/24"}, {"10.0.0.2/24"});
  CHECK(outcome_of(choose_interface(twice, {"10.0.0.9/24"}, "10.0.0.2")) == "eth1");
  CHECK(outcome_of(choose_interface(twice, {"10.0.0.9/24"}, "10.5.0.1")) == "error");
}

TEST_CASE("a join token with any character changed or cut off is refused") {
  const join_token token{
      "ab12", "secret", "cluster", "root", {"https://one.test:8092", "https://[fd00::1]:8092"}};
  const auto text = encode_join_token(token);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto wrapped = parse_join_token(text.substr(0, at) + "\r\n " + text.substr(at));
    CHECK((wrapped && *wrapped == token));
    auto changed = text;
    changed[at] = changed[at] == 'a' ? 'b' : 'a';
    CHECK_FALSE(parse_join_token(changed));
    CHECK_FALSE(parse_join_token(text.substr(0, at)));
  }
}

TEST_CASE("a renumbering is refused unless the member could serve afterwards") {
  msg::ha_state state;
  state.consensus_enabled = true;
  state.roots.emplace_back();
  state.consensus_addr = "10.0.0.1:8093";
  state.virt_addr = "10.0.0.9/24";
  state.virt_interface = "eth0";
  const auto plan = [&state](net::address_rules rules) {
    return plan_renumbering(state, {std::move(rules)}, {{"", "10.0.0.2:8093", ""}},
                            host_with({"10.1.0.1/24"}));
  };
  CHECK_FALSE(plan({"10.0.0.1=10.1.0.1"}));
  CHECK_FALSE(plan({"10.0.0.0/24=10.2.0.0/24"}));
  CHECK_FALSE(plan({"10.0.0.0/24=10.1.0.0/24", "10.7.0.1=10.8.0.1"}));
  CHECK_FALSE(plan({"10.0.0.1=10.1.0.1", "10.0.0.9=10.1.0.255"}));
  CHECK_FALSE(plan({"10.0.0.1=10.1.0.1", "10.0.0.2=10.1.0.1", "10.0.0.9=10.1.0.9"}));
  CHECK_FALSE(plan({"10.0.0.1=10.1.0.1", "10.0.0.2=10.1.0.9", "10.0.0.9=10.1.0.9"}));
  const auto moved = plan({"10.0.0.0/24=10.1.0.0/24"});
  REQUIRE(moved);
  CHECK(moved->consensus_addr == "10.1.0.1:8093");
  CHECK(std::get<msg::parsed_ha_state>(msg::parse_ha_state(to_json(*moved, msg::secrets::keep))).state ==
        *moved);
  state.option_overrides = {"127.0.0.1=10.0.0.1"};
  CHECK(overridden_listen_ip(state, "127.0.0.1") == "127.0.0.1");
}

} // namespace holdfast::cluster::setup_test
