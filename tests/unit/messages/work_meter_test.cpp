#include "util/limits.hpp"
#include "util/work_meter.hpp"

#include <doctest/doctest.h>

#include <set>

using namespace holdfast::msg;
using namespace std::chrono_literals;

namespace {

std::chrono::nanoseconds virtual_now{};
std::chrono::nanoseconds now() {
  return virtual_now;
}

void spend_a_look() {
  work_meter::spend(work_meter::units_a_look);
}

} // namespace

TEST_CASE("work ends when its budget is spent, and not before") {
  const work_meter meter(1ms, nullptr, &now);
  virtual_now += 1h; // what came before the first look costs nothing
  CHECK_NOTHROW(spend_a_look());
  virtual_now += 999us;
  CHECK_NOTHROW(spend_a_look());
  virtual_now += 1us;
  CHECK_NOTHROW(work_meter::spend(1)); // the clock is looked at now and then, not for each unit
  CHECK_THROWS_AS(spend_a_look(), work_exceeded);
}

TEST_CASE("a piece that cannot stop half-way is not begun when it would not fit") {
  const work_meter meter(1ms, nullptr, &now);
  CHECK_NOTHROW(work_meter::spend(99'000));
  CHECK_THROWS_AS(work_meter::spend(100'000), work_exceeded);
  virtual_now += 500us;
  CHECK_NOTHROW(work_meter::spend(49'000));
  CHECK_THROWS_AS(work_meter::spend(50'000), work_exceeded);
  CHECK_THROWS_AS(work_meter::spend(~std::uint64_t{0}), work_exceeded);
}

TEST_CASE("work that nobody waits for ends") {
  std::atomic<bool> cancelled = false;
  const work_meter meter(1s, &cancelled, &now);
  CHECK_NOTHROW(spend_a_look());
  cancelled = true;
  CHECK_THROWS_AS(spend_a_look(), work_cancelled);
}

TEST_CASE("the innermost meter counts, and none costs nothing") {
  CHECK_NOTHROW(spend_a_look());
  const work_meter outer(1ms, nullptr, &now);
  CHECK_NOTHROW(spend_a_look());
  {
    const work_meter inner(1h, nullptr, &now);
    virtual_now += 1s;
    CHECK_NOTHROW(spend_a_look());
  }
  CHECK_THROWS_AS(spend_a_look(), work_exceeded);
}

TEST_CASE("each limit has one row, a unit and a reason") {
  std::set<std::string_view> names;
  for (const auto& row : limit_table) {
    CHECK(names.insert(row.name).second);
    CHECK(row.value > 0);
    CHECK_FALSE(row.unit.empty());
    CHECK_FALSE(row.why.empty());
  }
  CHECK(limit("loop-work") == 500);
}
