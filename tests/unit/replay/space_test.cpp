#include "actors/replay/compaction_policy.hpp"
#include "store/member_digest.hpp"
#include "store/object_store.hpp"
#include "store/space/admission.hpp"
#include "store/space/footprint.hpp"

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

TEST_CASE("the limit is that of the best majority, and reclaiming serves the smallest member") {
  constexpr capacity large{1000 * mib, unlimited};
  constexpr capacity small{100 * mib, 320 * mib};
  const auto limit = [](const plan& made) { return data_limit(made.binding) / mib; };
  const std::vector<peer> mixed{{peer_role::voter, small}, {peer_role::voter, large}};
  CHECK(limit(make_plan(large, mixed, 2, 0)) == 1000);
  CHECK(make_plan(large, mixed, 2, 0).smallest == small);
  CHECK(make_plan(large, mixed, 2, 500 * mib).smallest == large);
  CHECK(limit(make_plan(small, mixed, 2, 0)) == 60);
  CHECK(limit(make_plan(large, {{peer_role::voter, small}}, 2, 0)) == 60);
  CHECK(limit(make_plan(large, {{peer_role::observer, small}}, 1, 0)) == 1000);
  CHECK(limit(make_plan(large, {{peer_role::standby, small}}, 1, 0)) == 100);
  CHECK(limit(make_plan(large, {{peer_role::voter, {}}}, 2, 0)) == 1000);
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
    return refusal_of(tx, store.state(), percent * mib, {100 * mib, unlimited}).empty();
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
                          .room = make_plan({unlimited, 300 * mib}, {}, 1, 0)};
  CHECK(decide_compaction(facts) == compaction_decision::wait);
  facts.next_snapshot_bytes = mib;
  CHECK(decide_compaction(facts) == compaction_decision::cut_for_space);
  facts.log_bytes = facts.log_entries = 0;
  facts.last_snapshot_bytes = mib;
  CHECK(decide_compaction(facts) == compaction_decision::cut_for_space);
  facts.wal_bytes = 4 * mib;
  facts.idle = true;
  facts.room = make_plan({unlimited, 5 * mib}, {}, 1, 0);
  CHECK(decide_compaction(facts) == compaction_decision::wait);
}

TEST_CASE("little memory bounds the entries that a start must read") {
  replay::log_facts facts{.log_bytes = 20 * mib, .log_entries = 200'000};
  CHECK(decide_compaction(facts) == replay::compaction_decision::wait);
  facts.room = make_plan({40 * mib, unlimited}, {}, 1, 0);
  CHECK(decide_compaction(facts) == replay::compaction_decision::cut_for_space);
}

TEST_CASE("a digest carries the capacity") {
  msg::digest_frame frame;
  frame.digest.capacity = {1, 2};
  CHECK((msg::decode_digest(encode_digest(frame)) == frame));
}

} // namespace holdfast::space
