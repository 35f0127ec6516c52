#include "actors/consensus/redundancy.hpp"

#include <doctest/doctest.h>

TEST_CASE("failure tolerance counts links, observers and members that store nothing") {
  using holdfast::consensus::failure_tolerance;
  const holdfast::consensus::replica good{true, true, 0};
  CHECK(failure_tolerance({good}, 1) == 0);
  CHECK(failure_tolerance({good, good, good}, 3) == 1);
  CHECK(failure_tolerance({good, good, good, good}, 4) == 1);
  CHECK(failure_tolerance({good, good, good, good, good}, 5) == 2);
  CHECK(failure_tolerance({good, good, {false, true, 0}}, 3) == 0);
  CHECK(failure_tolerance({good, good, {true, true, 0b010}}, 3) == 0);
  CHECK(failure_tolerance({good, good, {true, false, 0}}, 3) == 1);
  CHECK(failure_tolerance({good, {true, false, 0}, {true, false, 0}}, 3) == 0);
}
