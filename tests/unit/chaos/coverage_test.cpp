#include "tools/chaos/checks/coverage.hpp"

#include <doctest/doctest.h>

#include <algorithm>

TEST_CASE("only the unfenced interval of a pair is exempt from the checks") {
  using namespace holdfast::chaos;
  run_record run;
  const auto passes = [&run](const std::string& name) {
    const auto checks = judge({}, run, {}, {}).checks;
    return std::ranges::find(checks, name, &check_result::name)->passed;
  };
  const auto add = [&run](op_kind kind, std::uint64_t value, std::int64_t at) {
    run.registers.push_back({0, 0, kind, op_outcome::ok, value, 0, at, at + 1, ""});
  };
  add(op_kind::put, 1, 10);
  add(op_kind::put, 2, 20);
  add(op_kind::put, 3, 110);
  add(op_kind::get, 1, 120);
  add(op_kind::get, 1, 210); // the fork has lost 2 and 3
  run.terms = {{1, 1, 1}, {105, 2, 2}, {150, 3, 2}, {160, 2, 3}};
  run.acknowledged = {{170, 171, 2}, {180, 181, 1}, {210, 211, 2}};
  for (const auto* name : {"linearizable", "one-writer", "one-leader"}) {
    run.unfenced.clear();
    CHECK_FALSE(passes(name));
    run.unfenced = {{130, 200}, {100, 140}};
    CHECK(passes(name));
  }
  CHECK(fenced_parts(run).size() == 2);
  CHECK(judge({}, run, {}, {}).skipped.front().reason.ends_with("unfenced promotion"));

  SUBCASE("a stale read before it") {
    add(op_kind::get, 1, 30);
    CHECK_FALSE(passes("linearizable"));
  }
  SUBCASE("a lost write that returns after it") {
    add(op_kind::get, 3, 220);
    CHECK_FALSE(passes("linearizable"));
  }
  SUBCASE("two active nodes after it") {
    run.acknowledged.push_back({220, 221, 1});
    CHECK_FALSE(passes("one-writer"));
    run.terms.insert(run.terms.end(), {{230, 1, 4}, {240, 2, 4}});
    CHECK_FALSE(passes("one-leader"));
  }
}
