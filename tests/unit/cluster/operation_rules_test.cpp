#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/cluster/operation/turn_rules.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::cluster;

namespace {

constexpr std::uint64_t turn_noon_ms = 1'800'000'000'000;
constexpr std::uint64_t turn_hour_ms = 3'600'000;

} // namespace

TEST_CASE("VER-05 a restart lasts until that member tells of a new start, two minutes at most by any clock") {
  msg::cluster_facts facts;
  facts.members["a"].starts = 4;
  facts.members["a"].version = "0.2.0";
  const restart_record last{"a", 4, "0.2.0", turn_noon_ms};
  CHECK(still_restarts(last, facts, turn_noon_ms + 119'000));
  CHECK_FALSE(still_restarts(last, facts, turn_noon_ms + 121'000));
  CHECK_FALSE(still_restarts(last, facts, turn_noon_ms - turn_hour_ms));
  CHECK_FALSE(still_restarts({}, facts, turn_noon_ms));
  facts.members["a"].version = "0.1.0";
  CHECK_FALSE(still_restarts(last, facts, turn_noon_ms));
  facts.members["a"].version = "0.2.0";
  facts.members["a"].starts = 5;
  CHECK_FALSE(still_restarts(last, facts, turn_noon_ms));
}

TEST_CASE("B-11 the backups stay with one member, and pass to a passive one when that is away for a day") {
  const msg::backup_record last{"a", turn_noon_ms - 100 * turn_hour_ms, turn_noon_ms};
  backup_ground ground{.asker = "b", .others = true, .named_is_member = true, .named_answers = false};
  const auto gets = [&](std::uint64_t hours) {
    return gets_backup_turn(last, ground, turn_noon_ms + hours * turn_hour_ms);
  };
  CHECK_FALSE(gets(23));
  CHECK(gets(25));
  ground.named_answers = true; // its timer rings a little later than this one
  CHECK_FALSE(gets(25));
  CHECK(gets(73));
  ground.named_is_member = false;
  CHECK(gets(0));
  ground.asker_is_active = true;
  CHECK_FALSE(gets(73));
  ground.others = false;
  CHECK(gets(0));
  CHECK(gets_backup_turn(last, {.asker = "a", .asker_is_active = true, .others = true}, turn_noon_ms));
}

TEST_CASE("C-18 a member can carry another address in the network of its link, but none of its host's own") {
  enrolment_ground ground;
  ground.current.virt_addr = "10.0.0.9/24";
  ground.current.virt_interface = "c0";
  ground.current.consensus_addr = "10.1.0.5:8093";
  auto& link = ground.host.links.emplace_back();
  link.name = "c0";
  link.addresses = {"10.0.0.5/24", "10.0.0.6/24", "10.0.0.9/32"};
  CHECK(refuse_address("10.0.0.10/24", ground).empty());
  CHECK(refuse_address("10.0.0.9/16", ground).empty()); // the one that it carries, with another prefix
  for (const char* wrong : {"", "10.0.0.10", "10.0.0.6/24", "10.1.0.5/8", "10.2.0.9/24"}) {
    INFO(wrong);
    CHECK(refuse_address(wrong, ground).size() == 1);
  }
}
