// New passwords take turns by user, a line that is full ends nothing for good, and no login waits for costly
// work.
#include "tests/unit/api/system_world.hpp"

#include <future>
#include <thread>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

TEST_CASE("an account without rights that changes its password all the time keeps nobody else from it") {
  system_world world;
  const auto root = world.login;
  world.add_user("low", "low word", "[]");
  world.login = system_world::basic("low", "low word");
  REQUIRE(world.get("info").status == 200);
  std::vector<std::shared_ptr<fake_exchange>> flood;
  for (int n = 0; n < 70; ++n)
    flood.push_back(world.start("PUT", "users/low/password", R"({"Password":"another"})"));
  world.login = root;
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password":"a new one"})").status == 200);
  const auto waiting =
      std::count_if(flood.begin(), flood.end(), [](const auto& one) { return !one->answer.has_value(); });
  CHECK(waiting > 40);
  world.until(
      [&] { return std::all_of(flood.begin(), flood.end(), [](auto& one) { return !!one->answer; }); });
}

TEST_CASE("the node goes on looking whether the well-known password stands when its worker was busy") {
  system_world world;
  const auto says = [&world](std::string_view what) {
    return world.get("system/consensus/health").body.find(what) != std::string::npos;
  };
  world.until([&] { return says("\"DefaultPassword\":true"); });
  std::promise<void> release;
  const auto released = release.get_future().share();
  int done = 0;
  int refused = 0;
  for (int n = 0; n < 70; ++n) {
    auto piece = [released] {
      released.wait();
      return true;
    };
    asio::co_spawn(world.loop, world.instance->auth().run_blocking(std::move(piece)),
                   [&](const std::exception_ptr& thrown, bool) { ++(thrown ? refused : done); });
  }
  world.until([&] { return refused == 5; });
  CHECK(world.call("PUT", "users/rocketskates/password", R"({"Password":"a new one"})").status == 200);
  world.login = system_world::basic("rocketskates", "a new one");
  release.set_value();
  world.until([&] { return done == 65; });
  world.until([&] { return says("\"DefaultPassword\":false"); });
}

TEST_CASE("whoever logs in for the first time does not wait for costly work, though it holds every worker") {
  std::vector<std::string> users(std::max(std::thread::hardware_concurrency() / 2, 2U)); // one a worker
  std::chrono::nanoseconds spent{};
  std::size_t done = 0;
  system_world world;
  world.add_user("late", "late word", "[]");
  auto& workers = world.instance->shared().workers;
  const auto before = workers.pieces();
  const auto client = std::make_shared<fake_exchange>(world.loop);
  std::promise<void> release;
  const auto released = release.get_future().share();
  for (auto& user : users) {
    user = "user " + std::to_string(&user - users.data());
    auto piece = [released] { released.wait(); };
    asio::co_spawn(world.loop, workers.run(user, client, spent, std::move(piece)),
                   [&done](const std::exception_ptr&) { ++done; });
  }
  world.until([&] { return workers.pieces() - before == users.size(); });
  world.login = system_world::basic("late", "late word");
  CHECK(world.get("users/late").status == 200);
  CHECK(done == 0);
  release.set_value();
  world.until([&] { return done == users.size(); });
}
