#include "util/error_table.hpp"

#include <doctest/doctest.h>

TEST_CASE("an error is persistent while it recurs or until it is resolved, but a burst is not") {
  using namespace std::chrono_literals;
  holdfast::msg::error_table table;
  const holdfast::msg::error_table::time_point start{1h};
  for (int count = 0; count < 10; ++count)
    table.note_occurrence({"retried", "why", ""}, start + count * 100ms);
  CHECK(table.current(start + 1s).empty());
  for (const auto later : {30s, 60s, 90s})
    table.note_occurrence({"retried", "why", ""}, start + later);
  CHECK(table.current(start + 119s).size() == 1);
  CHECK(table.current(start + 3min).empty());

  CHECK(table.raise({"once", "why", ""}));
  CHECK_FALSE(table.raise({"once", "why", ""}));
  CHECK(table.current(start + 24h).size() == 1);
  table.resolve("once");
  CHECK(table.current(start + 24h).empty());
}
