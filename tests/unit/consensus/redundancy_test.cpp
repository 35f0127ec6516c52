// Requirements: VER-05, STA-07, STA-09, OBS-08.
#include "actors/consensus/redundancy.hpp"

#include <doctest/doctest.h>

#include <random>

namespace {

using holdfast::msg::obstacle;
using holdfast::msg::replica;
using obstacle_kinds = std::vector<obstacle::kind>;

/// Healthy voters named a, b, c and so on.
std::vector<replica> healthy_replicas(std::size_t count) {
  std::vector<replica> out;
  for (std::size_t at = 0; at < count; ++at) {
    const std::string name(1, static_cast<char>('a' + at));
    out.push_back({.stores = true, .eligible = true, .id = name, .name = name});
  }
  return out;
}

obstacle_kinds kinds_of(const std::vector<obstacle>& obstacles) {
  obstacle_kinds out;
  for (const auto& one : obstacles)
    out.push_back(one.what);
  return out;
}

} // namespace

TEST_CASE("failure tolerance counts links, observers and members that store nothing") {
  using holdfast::consensus::failure_tolerance;
  const holdfast::consensus::replica good{true, true, 0};
  CHECK(failure_tolerance({good}, 1) == 0);
  CHECK(failure_tolerance({good, good, good}, 3) == 1);
  CHECK(failure_tolerance({good, good, good, good}, 4) == 1);
  CHECK(failure_tolerance({good, good, good, good, good}, 5) == 2);
  CHECK(failure_tolerance({good, good, {false, true, 0}}, 3) == 0);
  CHECK(failure_tolerance({good, good, {true, true, 0b010}}, 3) == 0);
  CHECK(failure_tolerance({good, good, {true, false, 0}}, 3) == 1);
  CHECK(failure_tolerance({good, {true, false, 0}, {true, false, 0}}, 3) == 0);
}

TEST_CASE("VER-05 a member may stop only if the others keep writes, the address, uploads and files") {
  auto members = healthy_replicas(3);
  CHECK(obstacles_to_destroy(members, "a").empty());
  auto expected = obstacle::kind::quorum;
  std::string culprit;
  SUBCASE("a member is down") {
    members[1].responds = members[1].stores = false;
    culprit = "b does not respond";
  }
  SUBCASE("a learner is no help") {
    members[1].votes = members[1].stores = false;
    culprit = "b has no vote yet";
  }
  SUBCASE("a member is too small") {
    members[1].stores = false;
    members[1].lacks_space = true;
    expected = obstacle::kind::storage;
    culprit = "b lacks disk space or memory";
  }
  SUBCASE("the others have no link") {
    members[1].unheard = 0b100;
    expected = obstacle::kind::role;
    culprit = "b has no link";
  }
  SUBCASE("an observer and a member whose script fails") {
    members[1].eligible = members[2].eligible = members[2].holds_address = false;
    members[1].observer = true;
    expected = obstacle::kind::role;
    culprit = "b is an observer; c cannot hold the virtual IP";
  }
  SUBCASE("a member has no room for files") {
    members[2].takes_files = false;
    expected = obstacle::kind::uploads;
    culprit = "c cannot store new files";
  }
  SUBCASE("nor does it help that this member has not responded yet") {
    members[2].takes_files = members[0].stores = members[0].responds = false;
    expected = obstacle::kind::uploads;
    culprit = "c cannot store new files";
  }
  SUBCASE("only this member has the files") {
    members[1].has_files = members[2].has_files = false;
    expected = obstacle::kind::files;
    culprit = "b does not hold all files; c does not";
  }
  const auto found = obstacles_to_stop(members, "a");
  REQUIRE(kinds_of(found) == obstacle_kinds{expected});
  CHECK_MESSAGE(found.front().text.find(culprit) != std::string::npos, found.front().text);
}

TEST_CASE("a member may be destroyed or removed only if a majority keeps every file") {
  auto members = healthy_replicas(3);
  members[2].has_files = false;
  CHECK(obstacles_to_stop(members, "a").empty());
  CHECK(kinds_of(obstacles_to_destroy(members, "a")) == obstacle_kinds{obstacle::kind::copies});
  CHECK(kinds_of(obstacles_to_remove(members, "a")) == obstacle_kinds{obstacle::kind::copies});
  CHECK(obstacles_to_destroy(members, "c").empty());
  CHECK(obstacles_to_remove(members, "c").empty());

  CHECK_FALSE(obstacles_to_destroy(healthy_replicas(2), "b").empty());
  CHECK(obstacles_to_remove(healthy_replicas(2), "b").empty());
}

TEST_CASE("faults that a member does not make up for do not prevent its removal") {
  auto members = healthy_replicas(3);
  members[1].stores = false;
  CHECK(kinds_of(obstacles_to_remove(members, "c")) == obstacle_kinds{obstacle::kind::storage});
  members[2].stores = members[2].responds = false;
  CHECK(obstacles_to_remove(members, "c").empty());
  CHECK(kinds_of(obstacles_to_remove(members, "b")) == obstacle_kinds{obstacle::kind::quorum});
}

TEST_CASE("STA-07 STA-09 OBS-08 a failover is safe with an ordinary voter that has the files") {
  using names = std::vector<std::string>;
  auto members = healthy_replicas(3);
  CHECK(safe_successors(members, "a") == names{"b", "c"});
  members[1].has_files = false;
  CHECK(safe_successors(members, "a") == names{"c"});
  members[2].eligible = false;
  CHECK(safe_successors(members, "a").empty());

  members = healthy_replicas(3);
  members[2].stores = false;
  CHECK(safe_successors(members, "a").empty());
  members[2].responds = false;
  CHECK(safe_successors(members, "a") == names{"b"});
}

TEST_CASE("the failure tolerance is above 0 exactly when every member may stop") {
  std::mt19937 random(7); // NOLINT(cert-msc32-c,cert-msc51-cpp,bugprone-random-generator-seed): a fixed seed
  const auto rarely = [&random] { return random() % 8 == 0; };
  std::size_t tolerant = 0;
  for (int round = 0; round < 5000; ++round) {
    auto members = healthy_replicas(2 + random() % 5);
    const bool cut = rarely();
    for (auto& one : members) {
      one.responds = !rarely();
      one.stores = one.responds && !rarely();
      one.eligible = !rarely();
      one.has_files = !rarely();
      one.takes_files = !rarely();
    }
    members[0].unheard = cut ? 0b10 : 0;
    const bool all_may_stop = std::ranges::all_of(
        members, [&](const replica& one) { return obstacles_to_stop(members, one.id).empty(); });
    const bool tolerates = failure_tolerance(members, members.size()) > 0;
    tolerant += tolerates ? 1 : 0;
    REQUIRE((tolerates == all_may_stop || (cut && all_may_stop))); // with a broken link, it is a lower bound
  }
  CHECK(tolerant > 500);
}
