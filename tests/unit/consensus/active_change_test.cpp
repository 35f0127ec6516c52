// What a member notes about a change of the active member, and the record that is made of it.
#include "actors/consensus/change_tracker.hpp"
#include "store/active_change.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

struct tracked_member {
  void observe(raft::duration at, raft::node_id active, std::uint64_t term, raft::duration contact,
               std::optional<consensus::announcement> leaving = {}) {
    tracker.observe({start + at, {}, active, {term}, {term}, start + contact, std::move(leaving)});
  }

  raft::instant start{1'000'000};
  raft::node_id first = *raft::parse_node_id("11111111-2222-4333-8444-555555555555");
  raft::node_id second = *raft::parse_node_id("21111111-2222-4333-8444-555555555555");
  consensus::change_tracker tracker;
};

} // namespace

TEST_CASE_FIXTURE(tracked_member, "the outage after a loss begins at the last contact") {
  observe(0s, first, 1, 0s);
  CHECK(tracker.previous().cause == "start");
  observe(10s, first, 1, 9s);
  observe(11s, {}, 2, 9s);
  observe(12s, second, 2, 12s);
  CHECK(tracker.previous().member == first);
  CHECK(tracker.previous().cause == "lost");
  CHECK(tracker.previous().detail.stopped_ms == 3000);
}

TEST_CASE_FIXTURE(tracked_member,
                  "an announced cause outlasts the election, and counts the time before the announcement") {
  observe(0s, first, 1, 0s);
  observe(10s, first, 1, 10s, consensus::announcement{"R4", {"", "its disk hangs", 2000}, start + 10s});
  observe(20s, {}, 2, 10s);
  observe(21s, second, 2, 21s);
  CHECK(tracker.previous().cause == "R4");
  CHECK(tracker.previous().detail.reason == "its disk hangs");
  CHECK(tracker.previous().detail.stopped_ms == 13'000);
}

TEST_CASE_FIXTURE(tracked_member, "a switchover that failed does not explain a later loss") {
  observe(0s, first, 1, 0s);
  observe(1s, first, 1, 1s, consensus::announcement{"asked", {"anna", "test"}, start + 1s});
  observe(10s, first, 1, 10s);
  observe(12s, second, 2, 12s);
  CHECK(tracker.previous().cause == "lost");
  CHECK(tracker.previous().detail.user.empty());
}

TEST_CASE_FIXTURE(tracked_member,
                  "a member that has just started learns the outage from one that witnessed it") {
  observe(60s, {}, 1, 60s);
  tracker.observe({start + 61s, {}, {}, {1}, {1}, {}, {}, start + 48s});
  CHECK_FALSE(tracker.vacant_since().has_value());
  observe(62s, second, 2, 62s);
  CHECK(tracker.previous().cause == "quorum");
  CHECK(tracker.previous().detail.stopped_ms == 14'000);
  observe(70s, {}, 3, 62s);
  CHECK(tracker.vacant_since() == start + 62s);
}

TEST_CASE("only the newest records of changes are kept") {
  std::vector<msg::stored_change> stored;
  for (std::size_t count = 0; count < msg::active_changes_kept; ++count) {
    const auto tx = msg::append_active_change(stored, {});
    REQUIRE(tx.mutations.size() == 1);
    stored.push_back({tx.mutations.front().key, 0, {}});
  }
  const auto tx = msg::append_active_change(stored, {});
  REQUIRE(tx.mutations.size() == 2);
  CHECK((tx.mutations.front().key == stored.front().key && !tx.mutations.front().json));
  CHECK(tx.mutations.back().key > stored.back().key);
}
