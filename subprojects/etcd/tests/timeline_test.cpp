// Which events move the revision and change the cluster ID.
#include "test_keyspace.hpp"

#include <doctest/doctest.h>

namespace holdfast::etcd::testing {
namespace {

constexpr std::int64_t year_2030_us = 1'893'456'000'000'000;

TEST_CASE("only events that can lose writes start a new timeline") {
  const auto continues = [](timeline before, timeline now, bool failed_over = false) {
    return is_servable({.cluster_id = 1, .line = before}, {now, failed_over});
  };
  CHECK(continues({}, {.cluster = 5}));
  CHECK(continues({.cluster = 5}, {}));
  CHECK(continues({.epoch = 1}, {.epoch = 2}));
  CHECK(continues({.epoch = 2}, {.epoch = 2}, true));
  CHECK_FALSE(continues({}, {.restore = 9}));
  CHECK_FALSE(continues({.cluster = 5}, {.cluster = 6}));
  CHECK_FALSE(continues({.epoch = 1}, {.epoch = 2}, true));
  CHECK_FALSE(continues({.epoch = 1}, {.epoch = 3}));
}

TEST_CASE("no restore repeats a revision, in whatever order backups are restored") {
  std::uint64_t mark = 0;
  const auto restored = [&mark](std::int64_t revision, std::int64_t unix_us) {
    head_record head{.revision = revision, .cluster_id = 1};
    take_over(head, {.line = {.restore = ++mark}}, 2, unix_us);
    CHECK(head.compacted == head.revision);
    CHECK(head.cluster_id == 2);
    return head.revision;
  };
  const auto first = restored(100, year_2030_us);
  const auto second = restored(first + 5, year_2030_us + 60'000'000);
  CHECK(second > first + 1'000'000);
  CHECK(restored(100, year_2030_us + 120'000'000) > second + 1'000'000);
  CHECK(restored(second, 1'000'000) > second + 1'000'000); // the clock has been reset
  CHECK(restored(100, 1'000'000) > 1'000'000'000);
  CHECK(restored(100, 61'000'000) > restored(100, 1'000'000) + 1'000'000);
  for (const std::int64_t clock : {std::int64_t{0}, year_2030_us, year_2030_us * 19 / 10, 4 * year_2030_us}) {
    std::int64_t revision = 100;
    for (std::int64_t hour = 0; hour < 500; ++hour)
      revision = restored(revision, clock + hour * 3'600'000'000);
    CHECK(revision < 100'000'000'000'000);
  }
  CHECK(restored(year_2030_us, year_2030_us + 1000) == year_2030_us + 1000); // moved by release 0.4.0
  CHECK(is_ahead_of_clock(first + 52'000, year_2030_us + 1'000'000));
  CHECK_FALSE(is_ahead_of_clock(first + 50'000, year_2030_us + 1'000'000));
  CHECK_FALSE(is_ahead_of_clock(first, year_2030_us - 1'000'000));
}

} // namespace
} // namespace holdfast::etcd::testing
