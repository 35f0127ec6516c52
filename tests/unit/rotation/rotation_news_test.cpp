// What watchers hear of a rotation, and that trouble which lasts does not flood them.
// Requirements: TLS-04, TLS-12.
#include "actors/rotation/rotation_news.hpp"

#include "actors/protocol/health_json.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace holdfast::rotation {
namespace {

using namespace std::chrono_literals;
const wall_time founded_at{std::chrono::seconds(1'800'000'000)};

struct told_world {
  std::vector<std::string> events; ///< as a watcher registers for them
  std::vector<std::string> objects;
  rotation_news news{[this](const msg::notice& one) {
    events.push_back(one.type + "." + one.action + "." + one.key);
    objects.push_back(holdfast::protocol::to_json(one.object));
  }};
  rotation_news::steady_time at{1000h};
};

} // namespace

TEST_CASE("TLS-04 each step of a rotation is an event, and a root that was made is counted by its cause") {
  told_world world;
  const std::vector<root_dates> first{{1, founded_at, founded_at + 90 * 24h}};
  world.news.stepped({root_step::spread, rotation_cause::age, {1}, 2}, first, founded_at + 30 * 24h);
  const std::vector<root_dates> both{first[0], {2, founded_at + 30 * 24h, founded_at + 120 * 24h}};
  world.news.stepped({root_step::sign, rotation_cause::age, {2, 1}, 2}, both, founded_at + 30 * 24h);
  CHECK(world.events == std::vector<std::string>{"trust.spread.2", "trust.signs.2"});
  CHECK(world.objects[0] == R"({"Why":"age"})");
  CHECK(world.news.rotations() == std::map<std::string, std::uint64_t>{{"age", 1}});
}

TEST_CASE("TLS-09 a root that ended before anybody could replace it is told as overdue") {
  told_world world;
  const std::vector<root_dates> old{{1, founded_at, founded_at + 90 * 24h}};
  world.news.stepped({root_step::spread, rotation_cause::age, {1}, 2}, old, founded_at + 400 * 24h);
  CHECK(world.events == std::vector<std::string>{"trust.overdue.1", "trust.spread.2"});
}

TEST_CASE("TLS-12 whose clock is off most others is named, once in ten minutes") {
  told_world world;
  const clock_offsets one_ahead{{"b", 1s}, {"c", 11min}};
  for (int look = 0; look < 100; ++look)
    world.news.look_at_clocks("a", one_ahead, world.at + look * 500ms);
  CHECK(world.events == std::vector<std::string>{"trust.clock.c"});
  world.news.look_at_clocks("a", one_ahead, world.at + 10min);
  CHECK(world.events.size() == 2);
  world.events.clear();
  world.news.look_at_clocks("a", {{"b", -20min}, {"c", -20min}}, world.at + 1h); // it is this node's
  CHECK(world.events == std::vector<std::string>{"trust.clock.a"});
  world.events.clear();
  world.news.look_at_clocks("a", {{"b", 10s}, {"c", -9min}}, world.at + 2h);
  CHECK(world.events.empty());
}

TEST_CASE("a root that stays though it is long due is told as late; one that is replaced at once is not") {
  told_world world;
  const std::vector<root_dates> roots{{3, founded_at, founded_at + 90 * 24h}};
  const auto look = [&](std::chrono::hours age, std::chrono::seconds after) {
    world.news.look_at_age(roots, 30 * 24h, founded_at + age, world.at + after);
  };
  look(39 * 24h, 0s);
  look(39 * 24h, 2min);
  CHECK(world.events.empty());
  look(41 * 24h, 3min); // a cluster that was off until now
  CHECK(world.events.empty());
  look(41 * 24h, 5min);
  look(41 * 24h, 6min);
  CHECK(world.events == std::vector<std::string>{"trust.late.3"});
}

TEST_CASE("clocks in the middle: this node's is one of them") {
  const auto middle = [](const clock_offsets& clocks) {
    const auto found = find_middle(clocks);
    return std::pair(found.low, found.high);
  };
  using both = std::pair<std::chrono::milliseconds, std::chrono::milliseconds>;
  CHECK(middle({}) == both(0ms, 0ms));
  CHECK(middle({{"b", 1h}}) == both(0ms, 1h));
  CHECK(middle({{"b", 1h}, {"c", 2h}}) == both(1h, 1h));
  CHECK(middle({{"b", -1h}, {"c", 2h}}) == both(0ms, 0ms));
}

} // namespace holdfast::rotation
