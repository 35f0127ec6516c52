#include "tools/chaos/checks/locks.hpp"
#include "tools/chaos/diagnosis/remedies.hpp"
#include "tools/chaos/diagnosis/report_checks.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace holdfast::chaos;

namespace {

struct diagnosed_cluster {
  static constexpr std::int64_t now = 100'000'000'000;

  [[nodiscard]] bool violates(report_property property, const std::vector<member_report>& reports) const {
    comparison_counts compared{};
    const auto defects = report_defects(reports, faults, {{1, 2, 3}, now, true, true, true}, compared);
    return std::ranges::count(defects, property, &report_defect::property) > 0;
  }
  [[nodiscard]] bool blames_falsely(const reported_finding& found, unsigned at = 1) const {
    return violates(report_property::no_false_blame, {{at, report_source::console, {found}}});
  }
  [[nodiscard]] bool is_silent(const std::vector<reported_finding>& found, unsigned at = 1) const {
    return violates(report_property::no_silence, {{at, report_source::console, found}});
  }

  std::vector<lasting_fault> faults;
  reported_finding away{"member-away", "error", 3, "is unreachable"};
  reported_finding link{"link-down", "warning", 3, "server-3 cannot reach server-2; server-1 reaches both"};
};

} // namespace

TEST_CASE_FIXTURE(diagnosed_cluster, "a cut justifies blame on that link alone") {
  faults = {{fault_kind::blocked, 2, 3}};
  CHECK_FALSE(blames_falsely(link));
  CHECK(blames_falsely(away, 2));
  CHECK(blames_falsely({"link-down", "warning", 3, "server-3 cannot reach server-1 or server-2"}));
  CHECK(blames_falsely({"slow-disk", "warning", 3}));
  CHECK(blames_falsely({"clock-skew", "warning", 3}));
  CHECK(blames_falsely({"file-lost", "error"}));
  CHECK(blames_falsely({"member-stalled", "error", 3}));
  CHECK_FALSE(blames_falsely({"member-stalled", "error", 3, "", "", "link-down"}));
  faults.push_back({fault_kind::blocked, 3, 1});
  CHECK_FALSE(blames_falsely(away, 2));
}

TEST_CASE_FIXTURE(diagnosed_cluster, "a true clock beside a wrong one is named only with a reservation") {
  const reported_finding reserved{"clock-skew", "error", 1, "(only 2 of 3 clocks compared)"};
  faults = {{fault_kind::wrong_clock, 2}};
  CHECK(blames_falsely(reserved));
  faults.push_back({fault_kind::blocked, 1, 3});
  CHECK_FALSE(blames_falsely(reserved));
  CHECK(blames_falsely({"clock-skew", "error", 1}));
}

TEST_CASE_FIXTURE(diagnosed_cluster, "a fault excuses a finding only for a while after its end") {
  faults = {{.kind = fault_kind::down, .member = 3, .until = now - 1}};
  CHECK_FALSE(blames_falsely(away));
  faults.front().until = now / 2;
  CHECK(blames_falsely(away));
}

TEST_CASE_FIXTURE(diagnosed_cluster, "silence counts at the members that could know") {
  faults = {{fault_kind::down, 3}};
  CHECK_FALSE(is_silent({away}));
  CHECK(is_silent({{"member-away", "note", 3}, {"clock-skew", "error", 3}, {"member-away", "error", 2}}));
  faults = {{fault_kind::blocked, 1, 2}};
  CHECK(is_silent({{"link-down", "warning", 3, "server-3 is alone; server-1 reaches both"}}, 3));
  faults = {{fault_kind::slow_disk, 3, 0, 700}};
  CHECK(is_silent({}, 3));
  CHECK_FALSE(is_silent({}, 1));
  faults = {{fault_kind::lossy, 3, 0, 20}};
  CHECK(is_silent({}));
  faults.front().amount = 2;
  CHECK_FALSE(is_silent({}));
}

TEST_CASE_FIXTURE(diagnosed_cluster, "only connected members must agree") {
  using enum report_source;
  const auto disagree = [this](const member_report& one, const member_report& other) {
    return violates(report_property::agreement, {one, other});
  };
  const reported_finding reversed{"link-down", "warning", 2, "server-2 cannot reach server-3"};
  CHECK_FALSE(disagree({1, console, {link}}, {2, console, {reversed}}));
  CHECK(disagree({1, console, {link}}, {2, console, {away}}));
  CHECK(disagree({1, console, {{"member-stalled", "error", 3}}}, {3, console, {{"disk-full", "error", 3}}}));
  CHECK_FALSE(disagree({1, console}, {3, console, {{"disk-full", "error", 3}}}));
  CHECK(disagree({1, doctor, {{"disk-full", "error", 3}}}, {1, status}));
  CHECK(disagree({1, console, {link}}, {1, metrics}));
  faults = {{fault_kind::blocked, 2, 1}, {fault_kind::blocked, 2, 3}};
  CHECK_FALSE(disagree({1, console}, {2, console, {away}}));
  const reported_finding both{"link-down", "warning", 3, "server-3 cannot reach server-1 or server-2"};
  faults = {{fault_kind::lossy, 1, 0, 30}, {fault_kind::blocked, 3, 2}};
  CHECK_FALSE(disagree({3, console, {link}}, {3, doctor, {both}}));
  CHECK(disagree({3, console}, {3, doctor, {both}}));
}

TEST_CASE("a remedy is run if the report supports its condition") {
  const reported_finding quorum{
      "no-quorum", "error", 0, "",
      "bring members back; if a majority is permanently lost, stop the remaining members and run on one of "
      "them: holdfast system ha recover"};
  reported_finding away{"member-away", "error", 3, "is unknown from here"};
  const auto advised = [](std::vector<reported_finding> found) {
    return advised_commands({1, report_source::status, std::move(found)}, 3);
  };
  CHECK(advised({quorum, away, away}).empty());
  away.what = "is unreachable";
  CHECK(advised({quorum, away, away}) == std::vector<remedy_command>{{{"system", "ha", "recover"}, 1}});
  away.remedy = "check it; if the member is permanently lost: holdfast system ha remove a-1";
  CHECK(advised({away}) == std::vector<remedy_command>{{{"system", "ha", "remove", "a-1"}}});
  away.remedy = "run `holdfast backup key FILE`; once you no longer need to downgrade: holdfast ha upgrade "
                "--finish; `holdfast journal` shows why";
  CHECK(advised({away}) == std::vector<remedy_command>{{{"journal"}}});
}

TEST_CASE("the lock checkers catch two holders and a token that does not grow") {
  std::vector<lock_hold> holds{
      {false, 0, 5, 10, 100}, {true, 0, 1, 20, 30}, {false, 1, 6, 100, 110}, {false, 2, 2, 105, 104}};
  CHECK(check_lock_exclusion(holds).empty());
  CHECK(check_fencing_tokens(holds).empty());
  holds.push_back({false, 2, 6, 120, 130});
  CHECK(check_fencing_tokens(holds).size() == 1);
  holds.push_back({false, 3, 7, 50, 60});
  CHECK(check_lock_exclusion(holds).size() == 1);
}
