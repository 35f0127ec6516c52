#include "actors/replay/compaction_policy.hpp"
#include "store/member_digest.hpp"
#include "store/object_store.hpp"
#include "store/space/admission.hpp"
#include "store/space/footprint.hpp"
#include "store/space/recovery.hpp"

#include <doctest/doctest.h>
#include <jemalloc/jemalloc.h>

#include <random>

namespace holdfast::space {

namespace {

msg::transaction change_of(const std::string& prefix, const std::string& key,
                           std::optional<std::size_t> bytes) {
  msg::transaction tx;
  tx.mutations.push_back({prefix, key, bytes ? std::optional(std::string(*bytes, 'x')) : std::nullopt});
  return tx;
}

std::uint64_t allocator_counter(const char* name) {
  std::uint64_t value = 0;
  auto size = sizeof value;
  REQUIRE(::mallctl(name, &value, &size, nullptr, 0) == 0);
  return value;
}

std::uint64_t heap_in_use() {
  return allocator_counter("thread.allocated") - allocator_counter("thread.deallocated");
}

} // namespace

TEST_CASE("the estimate is within a tenth of the allocator's figure, and returns to zero") {
  for (const std::size_t largest : {20U, 1000U, 40'000U}) {
    CAPTURE(largest);
    std::mt19937 random(largest);
    replay::object_store store;
    const auto apply = [&store](std::size_t key, std::optional<std::size_t> bytes) {
      store.apply(store.applied_index() + 1, change_of("things", std::to_string(key), bytes));
    };
    const auto before = heap_in_use();
    for (int step = 0; step < 6000; ++step) {
      const auto key = random() % 3000;
      apply(key, step % 7 == 0 ? std::nullopt : std::optional(1 + random() % largest));
    }
    const auto ratio = static_cast<double>(footprint_of(store.state(), 0).data) /
                       static_cast<double>(heap_in_use() - before);
    CHECK(ratio > 0.9);
    CHECK(ratio < 1.1);
    for (std::size_t key = 0; key < 3000; ++key)
      apply(key, std::nullopt);
    CHECK(store.state().memory == 0);
    CHECK(store.state().text_bytes == 0);
  }
}

TEST_CASE("the limit is that of the largest majority, whoever responds") {
  constexpr capacity large{1000 * mib, unlimited};
  constexpr capacity small{100 * mib, 320 * mib};
  const member first{member_role::voter, large, "first"};
  const auto limit = [](std::vector<member> members) {
    const auto made = limit_of(std::move(members));
    return std::pair(data_limit(made.room) / mib, made.set_by);
  };
  using result = std::pair<std::uint64_t, std::string>;
  const member third{member_role::voter, small, "third"};
  CHECK(limit({third, first, {member_role::voter, large, "second", false}}) == result{1000, "first"});
  CHECK(limit({first, third, {member_role::voter, small, "second", false}}) == result{60, "third"});
  CHECK(limit({first, third}) == result{60, "third"});
  CHECK(limit({first, {member_role::follower, small}}) == result{1000, "first"});
  CHECK(limit({first, {member_role::standby, small, "standby"}}) == result{100, "standby"});
}

TEST_CASE("the members that set the limit hold any data, and so do those that are nearly as large") {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2000; ++round) {
    const capacity room{1 + random() % (500 * mib), 1 + random() % (2000 * mib)};
    const usage stored{random() % (1000 * mib), random() % (1000 * mib)};
    CHECK(holds({room.memory - room.memory / 25, room.disk - room.disk / 25}, needed_for(stored, room)));
  }
  constexpr capacity room{1000 * mib, unlimited};
  CHECK(holds({100 * mib, 520 * mib}, needed_for({100 * mib, 25 * mib}, room)));
  CHECK_FALSE(holds({100 * mib, unlimited}, needed_for({101 * mib, 0}, room)));
  CHECK_FALSE(holds({100 * mib, unlimited}, needed_for({mib, 130 * mib}, room)));
  CHECK_FALSE(holds({unlimited, 43 * mib}, needed_for({3 * mib, 15 * mib}, room)));
}

TEST_CASE("a member's record follows only large changes of its limit") {
  constexpr capacity recorded{100 * mib, 1000 * mib};
  CHECK(capacity_to_record(recorded, {}) == recorded);
  CHECK(capacity_to_record({100 * mib, 500 * mib}, recorded) == recorded);
  CHECK(capacity_to_record({100 * mib, 400 * mib}, recorded).disk == 400 * mib);
}

TEST_CASE("inherited data raises the budget into the warning, as far as memory allows") {
  constexpr auto usable = 512 * mib;
  CHECK(automatic_budget(usable, 100 * mib) == default_memory_budget(usable));
  CHECK(stage_of(164 * mib, automatic_budget(usable, 164 * mib), false) == stage::warn);
  CHECK(memory_needed(automatic_budget(usable, 1000 * mib)) <= usable);
}

TEST_CASE("a log is discarded only for a snapshot that the member can hold, and that others back") {
  standing own{.has = {unlimited, 100 * mib},
               .needed = {10 * mib, 70 * mib},
               .too_small_at = 50,
               .others_suffice = true};
  constexpr offered_snapshot offer{.index = 51, .bytes = 10 * mib, .disk_free = mib};
  CHECK(judge_snapshot(own, offer) == snapshot_verdict::discard_log_first);
  CHECK(judge_snapshot(own, {51, 10 * mib, 10 * mib}) == snapshot_verdict::receive);
  CHECK(judge_snapshot(own, {50, 10 * mib, mib}) == snapshot_verdict::decline);
  own.others_suffice = false;
  CHECK(judge_snapshot(own, offer) == snapshot_verdict::decline);
  own.others_suffice = true;
  own.needed.disk = 101 * mib;
  CHECK(judge_snapshot(own, offer) == snapshot_verdict::decline);
}

TEST_CASE("only a member with less memory than the majority stops for it") {
  standing own{.has = {100 * mib, unlimited}, .limit = 100 * mib, .ceiling = 150 * mib, .stored = 140 * mib};
  CHECK_FALSE(is_low_on_memory(own));
  own.limit = 1000 * mib;
  CHECK(is_low_on_memory(own));
  CHECK_FALSE(suspends_replication(own));
  own.stored = 151 * mib;
  CHECK(suspends_replication(own));
  own.too_small_at = 50;
  CHECK(judge_snapshot(own, {50, 100 * mib, unlimited}) == snapshot_verdict::decline);
  CHECK(judge_snapshot(own, {51, 100 * mib, unlimited}) == snapshot_verdict::receive);
}

TEST_CASE("a small member gets earlier snapshots, and delays no write") {
  replay::log_facts facts{.log_bytes = 30 * mib,
                          .log_entries = 30,
                          .last_snapshot_bytes = 10 * mib,
                          .next_snapshot_bytes = 10 * mib};
  CHECK(decide_compaction(facts) == replay::compaction_decision::wait);
  facts.smallest.disk = 100 * mib;
  CHECK(decide_compaction(facts) == replay::compaction_decision::cut_for_space);
  CHECK(facts.allowance() > facts.log_bytes);
  facts.log_bytes = facts.log_entries = 0;
  facts.snapshot_wanted = true;
  CHECK(decide_compaction(facts) == replay::compaction_decision::cut_for_space);
}

TEST_CASE("data at the limit leaves room for three snapshots, three logs and the floor") {
  for (auto disk = 40 * mib; disk < mib * mib; disk += disk / 3) {
    const auto limit = data_limit({unlimited, disk});
    const auto snapshot = with_reserve(limit) + 2 * history_allowance(limit, limit);
    CHECK(3 * snapshot + 3 * log_allowance(disk, snapshot) + 16 * mib <= disk);
  }
}

TEST_CASE("only growth is refused") {
  replay::object_store store;
  store.apply(1, change_of("profiles", "old", 10'000));
  const auto fits = [&store](const msg::transaction& tx, std::uint64_t percent) {
    return refusal_of(tx, store.state(), percent * mib, {{100 * mib, unlimited}}).empty();
  };
  auto creation = change_of("profiles", "new", 10);
  CHECK(fits(creation, 99));
  CHECK_FALSE(fits(creation, 100));
  creation.by_agent = true;
  CHECK(fits(creation, 89));
  CHECK_FALSE(fits(creation, 90));
  CHECK(fits(change_of("profiles", "old", 11'000), 104));
  CHECK_FALSE(fits(change_of("profiles", "old", 11'000), 105));
  CHECK_FALSE(fits(change_of("profiles", "old", 50'000), 100));
  CHECK(fits(change_of("profiles", "old", 10'000), 300));
  CHECK(fits(change_of("profiles", "old", std::nullopt), 300));
  CHECK(fits(change_of("_cluster", "member", 10'000), 300));
}

TEST_CASE("a short disk causes a cut as soon as its snapshot fits, and not for ever") {
  using replay::compaction_decision;
  replay::log_facts facts{.log_bytes = 150 * mib,
                          .log_entries = 150,
                          .last_snapshot_bytes = 100 * mib,
                          .next_snapshot_bytes = 100 * mib,
                          .wal_bytes = 280 * mib,
                          .room = {unlimited, 300 * mib}};
  CHECK(decide_compaction(facts) == compaction_decision::wait);
  facts.next_snapshot_bytes = mib;
  CHECK(decide_compaction(facts) == compaction_decision::cut_for_space);
  facts.log_bytes = facts.log_entries = 0;
  facts.last_snapshot_bytes = mib;
  CHECK(decide_compaction(facts) == compaction_decision::cut_for_space);
  facts.wal_bytes = 4 * mib;
  facts.idle = true;
  facts.room = facts.smallest = {unlimited, 5 * mib};
  CHECK(decide_compaction(facts) == compaction_decision::wait);
}

TEST_CASE("little memory bounds the entries that a start must read") {
  replay::log_facts facts{.log_bytes = 20 * mib, .log_entries = 200'000};
  CHECK(decide_compaction(facts) == replay::compaction_decision::wait);
  facts.smallest = {40 * mib, unlimited};
  CHECK(decide_compaction(facts) == replay::compaction_decision::cut_for_space);
}

TEST_CASE("a digest carries the capacity") {
  msg::digest_frame frame;
  frame.digest.capacity = {1, 2};
  frame.digest.stored = {3, 4, 5};
  frame.digest.wants_snapshot_after = 6;
  CHECK((msg::decode_digest(encode_digest(frame)) == frame));
}

} // namespace holdfast::space
