// What differs between two maps: all of it is found, and what they share is not looked at.
#include <pmap/map.hpp>

#include <doctest/doctest.h>

#include <random>
#include <tuple>
#include <vector>

using namespace holdfast::pmap;

namespace {

/// Counts how often it is compared.
struct compared {
  int value = 0;
  bool operator==(const compared& other) const noexcept {
    ++times;
    return value == other.value;
  }
  static inline int times = 0;
};
using compared_map = map<int, compared>;
using change_list = std::vector<std::tuple<int, int, int>>; ///< key, before, now; -1: none

int value_or_none(const compared* one) {
  return one == nullptr ? -1 : one->value;
}

change_list changes_between(const compared_map& before, const compared_map& now) {
  change_list out;
  now.visit_changes(before, [&out](int key, const compared* from, const compared* to) {
    out.emplace_back(key, value_or_none(from), value_or_none(to));
  });
  return out;
}

change_list changes_by_lookup(const compared_map& before, const compared_map& now, int keys) {
  change_list out;
  for (int key = 0; key < keys; ++key) {
    const int from = value_or_none(before.find(key));
    const int to = value_or_none(now.find(key));
    if (from != to)
      out.emplace_back(key, from, to);
  }
  return out;
}

} // namespace

TEST_CASE(
    "the changes between any two versions are those that lookups find, while the map grows and shrinks") {
  constexpr int keys = 3000;
  std::mt19937 random(7);
  const auto below = [&random](std::size_t limit) { return static_cast<int>(random() % limit); };
  compared_map now;
  std::vector<compared_map> versions{now};
  for (int round = 0; round < 300; ++round) {
    const int erasures = round / 50 % 2 == 0 ? 2 : 10; // of ten
    const int first = below(keys);
    for (int step = below(round % 3 == 0 ? 600 : 5); step >= 0; --step) {
      const int key = round % 2 == 0 ? (first + step) % keys : below(keys);
      if (below(10) < erasures)
        now.erase(key);
      else
        now.insert_or_assign(key, compared{below(3)});
    }
    const auto& any = versions[static_cast<std::size_t>(below(versions.size()))];
    REQUIRE(changes_between(versions.back(), now) == changes_by_lookup(versions.back(), now, keys));
    REQUIRE(changes_between(now, any) == changes_by_lookup(now, any, keys));
    versions.push_back(now);
  }
}

TEST_CASE(
    "a few changes among 100,000 entries cost a few comparisons, and maps that share nothing work too") {
  compared_map before;
  compared_map apart;
  for (int key = 0; key < 100'000; ++key) {
    before.insert_new(2 * key, compared{1});
    apart.insert_new(2 * key, compared{1});
  }
  auto now = before;
  now.erase(0);
  now.insert_new(77'777, compared{2});
  now.insert_or_assign(150'000, compared{3});
  const change_list expected{{0, 1, -1}, {77'777, -1, 2}, {150'000, 1, 3}};
  compared::times = 0;
  CHECK(changes_between(before, now) == expected);
  CHECK(compared::times < 100);
  CHECK(changes_between(apart, now) == expected);
}
