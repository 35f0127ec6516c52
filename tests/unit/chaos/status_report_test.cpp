#include "tools/chaos/checks/status_report.hpp"

#include <doctest/doctest.h>

TEST_CASE("the status checker catches a report that is better or worse than reality") {
  using namespace holdfast::chaos;
  cluster_health three{{{1, true}, {2, true}, {3, true}}, {}};
  CHECK(true_tolerance(three) == 1);
  three.blocked = {{2, 3}};
  CHECK(true_tolerance(three) == 0);

  CHECK(status_defect({1, "failure tolerance 0", true, 1}).empty());
  CHECK(status_defect({2, "no quorum", false, 0}).empty());
  CHECK_FALSE(status_defect({0, "failure tolerance 1", true, 0}).empty());
  CHECK_FALSE(status_defect({1, "failure tolerance 0", false, 0}).empty());
  CHECK_FALSE(status_defect({2, "no quorum", true, 0}).empty());
  CHECK_FALSE(status_defect({1, "failure tolerance 0; writes are unavailable", true, 0}).empty());
  CHECK_FALSE(status_defect({1, "", true, 0}).empty());
  const std::string skewed = "failure tolerance 0\n !! server-2: its clock is wrong [clock-skew]\n";
  CHECK(status_defect({1, skewed, true, 0, {2}}).empty());
  CHECK_FALSE(status_defect({1, skewed, true, 0, {3}}).empty());
}
