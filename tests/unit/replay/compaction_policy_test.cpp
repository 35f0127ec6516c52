#include "actors/replay/compaction_policy.hpp"

#include <doctest/doctest.h>

using namespace holdfast::replay;
using decision = compaction_decision;

namespace {
constexpr std::uint64_t mib = 1U << 20U;

log_facts facts(std::uint64_t log_bytes, std::uint64_t snapshot_bytes) {
  log_facts f;
  f.log_bytes = log_bytes;
  f.log_entries = 1'000;
  f.last_snapshot_bytes = snapshot_bytes;
  f.applied_index = 50'000;
  f.slowest_active_match = 50'000;
  return f;
}
} // namespace

TEST_CASE("WAL-05 a log below the floor is never cut for its size") {
  CHECK(decide_compaction(facts(64 * mib, 0)) == decision::wait);
  CHECK(decide_compaction(facts(64 * mib + 1, 0)) == decision::cut_for_size);
}

TEST_CASE("WAL-05 a log is cut when it is several times the last snapshot") {
  CHECK(decide_compaction(facts(400 * mib, 100 * mib)) == decision::wait);
  CHECK(decide_compaction(facts(400 * mib + 4, 100 * mib)) == decision::cut_for_size);
}

TEST_CASE("a log of small changes is compacted earlier, but not before it exceeds the last snapshot") {
  const auto with_changes_of = [](std::uint64_t change_bytes, std::uint64_t log_bytes) {
    auto f = facts(log_bytes, 100 * mib);
    f.log_changes = log_bytes / change_bytes;
    return decide_compaction(f);
  };
  CHECK(with_changes_of(100, 100 * mib) == decision::wait);
  CHECK(with_changes_of(100, 101 * mib) == decision::cut_for_size);
  CHECK(with_changes_of(1024, 199 * mib) == decision::wait);
  CHECK(with_changes_of(1024, 201 * mib) == decision::cut_for_size);
  CHECK(with_changes_of(16384, 370 * mib) == decision::wait);
}

TEST_CASE("many small entries are cut for their number") {
  auto f = facts(mib, 0);
  f.log_entries = 999'999;
  CHECK(decide_compaction(f) == decision::wait);
  f.log_entries = 1'000'000;
  CHECK(decide_compaction(f) == decision::cut_for_entries);
}

TEST_CASE("a short log is cut when its files hold secrets in the clear for too long") {
  auto f = facts(1, mib);
  CHECK(decide_compaction(f) == decision::wait);
  f.clear_texts_due = true;
  CHECK(decide_compaction(f) == decision::cut_for_clear_texts);
  f.log_entries = 0; // it takes two cuts, and nobody may write in between
  CHECK(decide_compaction(f) == decision::cut_for_clear_texts);
  f.cut_pending = true;
  CHECK(decide_compaction(f) == decision::wait);
}

TEST_CASE("nobody is forced into a snapshot before the hard limit") {
  auto f = facts(100 * mib, 0);
  f.slowest_active_match = f.applied_index - 10'000;
  CHECK(decide_compaction(f) == decision::cut_for_size);
  f.slowest_active_match = f.applied_index - 10'001;
  CHECK(decide_compaction(f) == decision::wait);
  f.log_bytes = 1'024 * mib + 1;
  CHECK(decide_compaction(f) == decision::cut_for_hard_limit);

  f = facts(100 * mib, 0);
  f.snapshot_being_sent = true;
  CHECK(decide_compaction(f) == decision::wait);
}

TEST_CASE("one cut at a time, and never of an empty log") {
  auto f = facts(2'000 * mib, 0);
  f.cut_pending = true;
  CHECK(decide_compaction(f) == decision::wait);
  f.cut_pending = false;
  f.log_entries = 0;
  CHECK(decide_compaction(f) == decision::wait);
}

TEST_CASE("WAL-05 a large state is not written anew for a log much smaller than itself") {
  auto f = facts(2'000 * mib, 10'240 * mib);
  f.log_entries = 4'000'000;
  CHECK(decide_compaction(f) == decision::wait);
  f.log_entries = 10'240 * mib / 512;
  CHECK(decide_compaction(f) == decision::cut_for_entries);
  f.snapshot_being_sent = true;
  f.log_bytes = 20'480 * mib;
  CHECK(decide_compaction(f) == decision::wait);
  ++f.log_bytes;
  CHECK(decide_compaction(f) == decision::cut_for_hard_limit);
}
