// Whom a hand-over names by itself (architecture §11, planned hand-over within 100 ms): a member that can
// take over at once.
// Requirements: C-17.
#include "actors/consensus/successor.hpp"

#include "actors/consensus/priority_rule.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;
using consensus::settled_successor;
using consensus::successor_candidate;

namespace {

const raft::limits bounds;

successor_candidate settled(std::uint64_t id, std::uint64_t behind = 0) {
  successor_candidate made;
  made.peer.id = {0, id};
  made.peer.behind = behind;
  made.voter = true;
  made.silent = 50ms;
  made.linked = 10s;
  return made;
}

raft::node_id node(std::uint64_t id) {
  return {0, id};
}

} // namespace

TEST_CASE("a member that has just come back is not named while another one is there") {
  auto back = settled(2);
  back.linked = 200ms;
  CHECK(settled_successor({back, settled(3, 5)}, bounds) == node(3));
  CHECK(settled_successor({settled(3, 5), back}, bounds) == node(3));
  CHECK(settled_successor({back}, bounds).is_nil());
}

TEST_CASE("a new leader prefers a member that has acknowledged it to one with a higher priority that may be dead") {
  auto former_leader = settled(2, 90);
  former_leader.priority = 200;
  auto alive = settled(3);
  alive.peer.match = {90};
  CHECK(settled_successor({former_leader, alive}, bounds) == node(3));
  former_leader.peer.match = {1};
  CHECK(settled_successor({former_leader, alive}, bounds) == node(2));
}

TEST_CASE("who is less behind is named, observers only when there is nobody else") {
  auto observer = settled(4);
  observer.observer = true;
  CHECK(settled_successor({settled(2, 9), settled(3, 5), observer}, bounds) == node(3));
  CHECK(settled_successor({observer, settled(2, 9)}, bounds) == node(2));
  CHECK(settled_successor({observer}, bounds) == node(4));
}

TEST_CASE("a learner, a silent, a recovering and a far lagging member are left out") {
  auto learner = settled(2), silent = settled(3), recovering = settled(4), lagging = settled(5, 257);
  learner.voter = false;
  silent.silent = 500ms;
  recovering.peer.recovering = true;
  CHECK(settled_successor({learner, silent, recovering, lagging}, bounds).is_nil());
}

TEST_CASE("priority decides only among healthy members that are up to date") {
  auto all = std::vector{settled(1), settled(2, 1), settled(3, bounds.catch_up_entries + 1), settled(4)};
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].priority = 101 + i;
    all[i].peer.match.value = 1;
  }
  all[3].health = consensus::standing::ill;
  const raft::instant start;
  consensus::priority_rule rule;
  CHECK(settled_successor(all, bounds) == node(2));
  CHECK(rule.after_election(all, bounds, start) == node(2));
  CHECK(rule.after_election({all[3]}, bounds, start) == raft::node_id{});
  CHECK(rule.failback(all, bounds, 10s, start).is_nil());
  CHECK(rule.failback({}, bounds, 10s, start + 9s).is_nil());
  CHECK(rule.failback(all, bounds, 10s, start + 10s).is_nil()); // the interruption restarted the delay
  CHECK(rule.failback(all, bounds, 10s, start + 20s) == node(2));
  all[1].peer.match.value = 0;
  CHECK_FALSE(rule.after_election(all, bounds, start));
  CHECK(rule.after_election(all, bounds, start + bounds.heartbeat_interval) == node(1));
}
