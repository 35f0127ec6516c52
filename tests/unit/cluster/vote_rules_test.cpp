// When votes may change without a file being lost.
// Requirements: PRE-06.
#include "actors/cluster/upkeep/vote_rules.hpp"

#include <doctest/doctest.h>

using namespace holdfast::cluster;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t asked_for = 100;

/// Voters; the first `whole` of them hold everything.
std::vector<member_holding> voters(std::size_t count, std::size_t whole) {
  std::vector<member_holding> out;
  for (std::size_t i = 0; i < count; ++i)
    out.push_back({.raft_id = std::to_string(i),
                   .votes = true,
                   .handled = i < whole ? asked_for : asked_for - 1});
  return out;
}

/// Whether each majority of `count` voters has one of `holders` among it.
bool every_quorum_has_it(std::size_t count, std::size_t holders) {
  return holders + count / 2 + 1 > count;
}

} // namespace

TEST_CASE(
    "PRE-06 no change of one vote that is allowed leaves a quorum without some file, up to seven voters") {
  for (std::size_t count = 1; count <= 7; ++count) {
    for (std::size_t whole = 0; whole <= count; ++whole) {
      CAPTURE(count);
      CAPTURE(whole);
      const bool allowed = vote_change_defect(voters(count, whole), asked_for).empty();
      CHECK(allowed == (count == 1 || whole > count / 2));
      if (!allowed || whole == 0)
        continue;
      CHECK(every_quorum_has_it(count + 1, whole)); // the new one has nothing yet
      if (count > 1) {
        CHECK(every_quorum_has_it(count - 1, whole - 1)); // a holder leaves
        CHECK(every_quorum_has_it(count - 1, whole < count ? whole : count - 1));
      }
    }
  }
}

TEST_CASE("PRE-06 two votes at once could lose a file: so the second one waits for its copies") {
  CHECK(every_quorum_has_it(4, 2));
  CHECK_FALSE(every_quorum_has_it(5, 2));
  CHECK_FALSE(vote_change_defect(voters(4, 2), asked_for).empty());
}

TEST_CASE("PRE-06 learners hold nothing for anybody, and their number does not count") {
  auto members = voters(3, 1);
  members.push_back({.raft_id = "new", .handled = asked_for});
  CHECK(vote_change_defect(members, asked_for) ==
        "1 of 3 voting members hold all files, and 2 must, or some could be lost with the change");
}

TEST_CASE("PRE-06 what must be held is known a second after the votes changed or the active did") {
  vote_floor floor;
  const vote_floor::instant start{1000s};
  floor.look("term 1", 10, start);
  CHECK_FALSE(floor.index());
  CHECK_FALSE(vote_change_defect(voters(3, 3), floor.index()).empty());
  CHECK(vote_change_defect(voters(1, 1), floor.index()).empty()); // the second member waits for nothing
  floor.look("term 1", 20, start + 999ms);
  CHECK_FALSE(floor.index());
  floor.look("term 1", 30, start + 1s);
  CHECK(floor.index() == 30);
  floor.look("term 1", 40, start + 5s); // what came later was held by a majority when it was acknowledged
  CHECK(floor.index() == 30);
  floor.look("term 2", 50, start + 6s);
  CHECK_FALSE(floor.index());
}
