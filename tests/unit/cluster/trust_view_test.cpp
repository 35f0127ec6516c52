// What the records say of the trust between members, before and after an upgrade and a removal.
#include "actors/cluster/trust_view.hpp"
#include "crypto/trust_roots.hpp"
#include "store/entry_kinds.hpp"
#include "util/base64.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::cluster;

namespace {

msg::cluster_facts facts_of_format(std::uint64_t format) {
  msg::cluster_facts out;
  out.global.emplace().format = format;
  out.trust.cut_below = 3;
  auto& member = out.members["550e8400-e29b-41d4-a716-446655440000"];
  member.raft_id = "550e8400-e29b-41d4-a716-446655440000";
  member.public_key = net::to_base64(std::string(32, 'k'));
  return out;
}

} // namespace

TEST_CASE(
    "TLS-11 members are known by their keys from format 2 on, for one of 0.1.0 has a new key each day") {
  const auto old = trust_from(facts_of_format(1));
  CHECK(old->keys.empty());
  CHECK(old->cut_below == 0); // its certificates may be of any root that is believed
  const auto now = trust_from(facts_of_format(msg::member_keys_format));
  REQUIRE(now->keys.size() == 1);
  CHECK(now->keys.begin()->second == std::string(32, 'k'));
  CHECK(now->cut_below == 3);
  CHECK(trust_from(msg::cluster_facts{})->keys.empty()); // a node that stands alone
}

TEST_CASE("REM-07 after a removal nobody is introduced until a newer root signs and there is another token") {
  const auto root = [](std::uint64_t number) {
    return net::to_root(net::make_root("c1", std::chrono::system_clock::now(), number));
  };
  auto facts = facts_of_format(msg::member_keys_format);
  facts.token.current = "new";
  msg::ha_state state;
  state.token = "new";
  state.roots = {root(3), root(2)};
  CHECK(opens_cluster(state, facts));
  state.roots = {root(2), root(3)}; // spread, and does not sign yet
  CHECK_FALSE(opens_cluster(state, facts));
  state.roots = {root(3)};
  state.token = "of before";
  CHECK_FALSE(opens_cluster(state, facts));
  state.token.clear();
  facts.token.current.clear(); // ended, and not replaced yet
  CHECK_FALSE(opens_cluster(state, facts));
  CHECK(opens_cluster(state, facts_of_format(1))); // where an active of 0.1.0 replaces nothing
}

TEST_CASE("REM-07 VER-01 a removal beside members of 0.1.0 leaves another token, by which newcomers get in") {
  auto facts = facts_of_format(1);
  facts.token.current = "known to the removed one";
  facts.token.previous = "this one too";
  facts.token.holder = "of both";
  msg::ha_state state;
  state.token = facts.token.current;
  const auto next = token_after_removal(facts);
  REQUIRE(next);
  CHECK(next->current.size() == 64);
  CHECK(next->current != token_after_removal(facts)->current);
  CHECK(next->previous.empty());
  CHECK(next->holder.empty());
  facts.token = *next;
  CHECK_FALSE(opens_cluster(state, facts)); // the introduction would name the earlier one
  state.token = next->current;
  CHECK(opens_cluster(state, facts));
  CHECK_FALSE(token_after_removal(facts_of_format(msg::member_keys_format))); // it could be unsealed
}

TEST_CASE(
    "REM-07 the release tickets of a removed member prove nothing: it has the keys of earlier roots alone") {
  const auto root = [](std::uint64_t number) {
    return net::to_root(net::make_root("c1", std::chrono::system_clock::now(), number));
  };
  const std::vector<msg::trust_root> roots = {root(2), root(3)};
  CHECK(keys_for_tickets(roots, 0).size() == 2);
  const auto kept = keys_for_tickets(roots, 3);
  REQUIRE(kept.size() == 1);
  CHECK(kept.front() == net::from_base64(roots.back().key));
  CHECK(keys_for_tickets(roots, 4).empty()); // until the next root is there, a successor waits for the lease
}

TEST_CASE("REM-07 a removed member proves nothing to newcomers with the keys of earlier roots") {
  const auto root = [](std::uint64_t number) {
    return net::to_root(net::make_root("c1", std::chrono::system_clock::now(), number));
  };
  const auto prove = roots_that_prove({root(2), root(1), root(3)});
  REQUIRE(prove.size() == 2);
  CHECK(prove.front().info().root_number == 2);
  CHECK(prove.back().info().root_number == 3);
  CHECK(roots_that_prove({}).empty());
}
