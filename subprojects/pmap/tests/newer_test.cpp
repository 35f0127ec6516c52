// visit_newer() finds exactly the values above a version, and reads few others.
#include <pmap/map.hpp>

#include <doctest/doctest.h>

#include <random>
#include <vector>

namespace {

struct versioned {
  std::uint64_t version = 0;
  static inline std::size_t reads = 0;
};

} // namespace

template <>
struct holdfast::pmap::value_traits<versioned> {
  static std::uint64_t version(const versioned& value) noexcept {
    ++versioned::reads;
    return value.version;
  }
};

namespace {

using versioned_map = holdfast::pmap::map<int, versioned>;

std::vector<int> newer_keys(const versioned_map& all, int from, std::uint64_t since) {
  std::vector<int> keys;
  all.visit_newer(from, since, [&keys](int key, const versioned&) {
    keys.push_back(key);
    return true;
  });
  return keys;
}

std::vector<int> newer_keys_by_walk(const versioned_map& all, int from, std::uint64_t since) {
  std::vector<int> keys;
  all.visit_from(from, [&](int key, const versioned& value) {
    if (value.version > since)
      keys.push_back(key);
    return true;
  });
  return keys;
}

} // namespace

TEST_CASE("the newer values are those that a walk finds, while the map grows and shrinks") {
  constexpr std::size_t keys = 3000;
  std::mt19937 random(11);
  const auto any_key = [&random] { return static_cast<int>(random() % keys); };
  versioned_map now;
  std::uint64_t version = 0;
  for (int round = 0; round < 400; ++round) {
    const auto before = now;
    const unsigned erasures = round / 100 % 2 == 0 ? 2 : 9; // of ten
    for (int step = 0; step < 100; ++step) {
      if (random() % 10 < erasures)
        now.erase(any_key());
      else
        now.insert_or_assign(any_key(), {++version});
    }
    REQUIRE(now.well_formed());
    const int from = round % 2 == 0 ? 0 : any_key();
    const auto since = version - std::min<std::uint64_t>(version, random() % 300);
    REQUIRE(newer_keys(now, from, since) == newer_keys_by_walk(now, from, since));
    REQUIRE(newer_keys(before, from, since) == newer_keys_by_walk(before, from, since));
  }
}

TEST_CASE("one change in a built map is found by reading one leaf") {
  holdfast::pmap::map_builder<int, versioned> builder;
  for (int key = 0; key < 20'000; ++key)
    REQUIRE(builder.append(key, {key == 5000 ? 2U : 1U}));
  auto all = builder.finish();
  REQUIRE(all.well_formed());
  all.insert_or_assign(12'345, {3});
  versioned::reads = 0;
  CHECK(newer_keys(all, 0, 2) == std::vector{12'345});
  CHECK(versioned::reads <= versioned_map::width);
  CHECK(newer_keys(all, 0, 1) == std::vector{5000, 12'345});
}
