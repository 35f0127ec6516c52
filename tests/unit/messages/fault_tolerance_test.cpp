#include "store/fault_tolerance.hpp"

#include <doctest/doctest.h>

using namespace holdfast::msg;

TEST_CASE("PRE-14 counts that stand no failure are named") {
  CHECK(size_warning(1) == "Not fault tolerant: 1 voting member, automatic failover needs at least 3");
  CHECK_FALSE(size_warning(2).empty());
  CHECK(size_warning(4) == "An even number of voting members (4) tolerates no more failures than 3");
  CHECK(size_warning(3).empty());
  CHECK(size_warning(5).empty());
}

TEST_CASE("less than half of the voting members may fail") {
  CHECK(tolerated_failures(0) == 0);
  CHECK(tolerated_failures(2) == 0);
  CHECK(tolerated_failures(3) == 1);
  CHECK(tolerated_failures(4) == 1);
  CHECK(tolerated_failures(5) == 2);
}
