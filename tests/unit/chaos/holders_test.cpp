#include "tools/chaos/checks/health.hpp"
#include "tools/chaos/checks/holders.hpp"
#include "tools/chaos/checks/judge.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace holdfast::chaos;

namespace {

constexpr std::int64_t milli = 1'000'000;

/// A sample every 10 ms, of whoever `holders` says.
template <class Who>
std::vector<holder_sample> look(std::int64_t until, Who holders) {
  std::vector<holder_sample> out;
  for (std::int64_t at = 0; at <= until; at += 10)
    out.push_back({at * milli, holders(at)});
  return out;
}

std::vector<unsigned> by_turns(std::int64_t at, std::int64_t from, std::int64_t to) {
  return at < from ? std::vector<unsigned>{1} : at < to ? std::vector<unsigned>{} : std::vector<unsigned>{2};
}

bool check_passes(const holder_record& address, std::int64_t load_until, const std::string& check) {
  scenario what;
  what.cluster.virtual_ip = true;
  run_record run;
  run.address = address;
  run.load_until = load_until * milli;
  const auto all = judge(what, run, {}, {}).checks;
  return std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == check; })->passed;
}

member_health well(unsigned number) {
  return {number, true, false, false};
}
member_health ill(unsigned number) {
  return {number, false, false, false};
}

} // namespace

TEST_CASE("two holders at one sample are a violation, one or none is not") {
  CHECK(check_one_holder({{{1 * milli, {1}}, {2 * milli, {}}, {3 * milli, {2}}}, {}, {}}).empty());
  const auto found = check_one_holder(
      {{{7 * milli, {1, 3}}, {12 * milli, {1, 3}}, {17 * milli, {3}}, {22 * milli, {1, 3}}}, {}, {}});
  REQUIRE(found.size() == 2);
  CHECK(found[0] == "at 0.007 s the virtual IP is on members 1 3, for 10 ms");
}

TEST_CASE("what a frozen host left behind is the kernel's to take off, for three seconds and no longer") {
  const auto both = [](std::int64_t at) {
    return at < 1000 ? std::vector<unsigned>{1} : std::vector<unsigned>{1, 2};
  };
  const auto violations = [&](std::int64_t until, std::int64_t thawed) {
    holder_record record{look(until, both), {}, {{1, 500 * milli, thawed * milli}}};
    return check_one_holder(record).size();
  };
  CHECK(violations(3400, 9000) == 0);
  CHECK(violations(3600, 9000) > 0);
  CHECK(violations(1200, 1100) == 0); // it is let run first
  CHECK(violations(1300, 1100) > 0);
  holder_record other{look(2000, both), {}, {{3, 500 * milli, 9000 * milli}}};
  CHECK_FALSE(check_one_holder(other).empty());
}

TEST_CASE(
    "an address that nobody holds for more than three seconds is a violation while a majority is well") {
  const auto gone = [](std::int64_t length) {
    return look(9000, [length](auto at) { return by_turns(at, 2000, 2000 + length); });
  };
  CHECK(check_passes({gone(2900), {{0, true}}, {}}, 9000, "no-holder"));
  CHECK_FALSE(check_passes({gone(3200), {{0, true}}, {}}, 9000, "no-holder"));
  CHECK_FALSE(check_passes({look(9000, [](auto) { return std::vector<unsigned>{}; }), {{0, true}}, {}}, 9000,
                           "no-holder"));
  // Without a majority nobody may hold it, and the time it takes to get well is not counted.
  CHECK(check_passes({gone(5000), {{0, true}, {1000 * milli, false}, {5000 * milli, true}}, {}}, 9000,
                     "no-holder"));
  // Something else got worse meanwhile: time to answer anew.
  CHECK(check_passes({gone(5000), {{0, true}, {4500 * milli, true}}, {}}, 9000, "no-holder"));
}

TEST_CASE("an address on a frozen host serves nobody") {
  const auto samples = look(9000, [](auto) { return std::vector<unsigned>{1}; });
  CHECK(check_passes({samples, {{0, true}}, {}}, 9000, "no-holder"));
  CHECK_FALSE(check_passes({samples, {{0, true}}, {{1, 2000 * milli, 6000 * milli}}}, 9000, "no-holder"));
}

TEST_CASE("a run in which nobody looked for the address proves nothing") {
  const auto held = [](auto) { return std::vector<unsigned>{1}; };
  auto samples = look(5000, held);
  CHECK(check_passes({samples, {{0, true}}, {}}, 5000, "watched"));
  CHECK_FALSE(check_passes({samples, {{0, true}}, {}}, 5200, "watched"));
  CHECK_FALSE(check_passes({{}, {}, {}}, 5000, "watched"));
  std::erase_if(samples, [](const auto& one) { return one.at > 1000 * milli && one.at < 1120 * milli; });
  CHECK_FALSE(check_passes({samples, {{0, true}}, {}}, 5000, "watched"));
  CHECK(check_watched(samples, 0, 5000 * milli).front() ==
        "at 1.000 s the virtual IP was not monitored for 120 ms");
}

TEST_CASE("a longest gap of the address can be expected") {
  scenario what;
  what.cluster.virtual_ip = true;
  expectation bound;
  bound.kind = expectation_kind::address_gap_below;
  what.expectations = {bound};
  run_record run;
  run.address = {look(9000, [](auto at) { return by_turns(at, 2000, 3000); }), {{0, true}}, {}};
  const auto holds = [&](std::int64_t limit) {
    what.expectations.front().time = milliseconds{limit};
    return judge(what, run, {}, {}).checks.back().passed;
  };
  CHECK(holds(1010));
  CHECK_FALSE(holds(990));
}

TEST_CASE("a majority is well when more than half run undisturbed and reach one another") {
  CHECK(majority_is_well({{well(1), well(2), ill(3)}, {}}));
  CHECK_FALSE(majority_is_well({{well(1), ill(2), ill(3)}, {}}));
  CHECK_FALSE(majority_is_well({{well(1), well(2), ill(3), ill(4)}, {}}));
  CHECK_FALSE(majority_is_well({}));
  // One way blocked is no connection.
  CHECK_FALSE(majority_is_well({{well(1), well(2), ill(3)}, {{2, 1}}}));
  CHECK(majority_is_well({{well(1), well(2), well(3)}, {{2, 1}}}));
  // A ring of five: three that all see one another do not exist.
  CHECK_FALSE(majority_is_well(
      {{well(1), well(2), well(3), well(4), well(5)}, {{1, 3}, {1, 4}, {2, 4}, {2, 5}, {3, 5}}}));
  // Observers vote and never serve.
  CHECK_FALSE(majority_is_well({{ill(1), {2, true, true, false}, {3, true, true, false}}, {}}));
}

TEST_CASE("it is worse when somebody or some link is well no more") {
  const cluster_health before{{well(1), well(2), ill(3)}, {{1, 2}}};
  CHECK_FALSE(is_worse(before, before));
  CHECK_FALSE(is_worse(before, {{well(1), well(2), well(3)}, {}}));
  CHECK(is_worse(before, {{well(1), ill(2), well(3)}, {{1, 2}}}));
  CHECK(is_worse(before, {{well(1), well(2), ill(3)}, {{1, 2}, {2, 1}}}));
  CHECK(is_worse(before, {{well(1)}, {}}));
}
