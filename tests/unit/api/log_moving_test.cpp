// The active node moves long logs of jobs out of the store by itself.
// Requirements: PRE-06.
#include "tests/unit/api/system_world.hpp"

#include "log_fakes.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_parts.hpp"

#include <algorithm>

using namespace holdfast::api;
using namespace holdfast::api::system_test;
namespace msg = holdfast::msg;

TEST_CASE("the active node makes files of the logs of ended jobs, one after the other, and a passive none") {
  const auto routing = std::make_shared<holdfast::runtime::watched_value<msg::routing_view_ptr>>();
  const auto files = std::make_shared<test::kept_files>();
  system_world world(routing, files);
  const auto becomes = [&routing](bool active) {
    auto now = std::make_shared<msg::routing_view>();
    now->active = active;
    routing->set(std::move(now));
  };
  const auto view = [&world] { return world.store->store.view(); };
  const auto write = [&world](msg::transaction tx) {
    asio::co_spawn(world.loop, world.store->write(std::make_shared<const msg::transaction>(std::move(tx))),
                   asio::detached);
    world.loop.restart();
    world.loop.poll();
  };
  const std::vector<std::string> jobs = {"first", "second", "third"};
  const std::string text(100'000, 'x');
  becomes(false);
  for (const auto& job : jobs) {
    msg::transaction made;
    made.mutations.push_back({"machines", "owner", R"({"Uuid":"owner"})"}); // jobs without one are purged
    made.mutations.push_back(
        {"jobs", job,
         R"({"EndTime":"2100-01-01T00:00:00Z","Machine":"owner","State":"finished","Uuid":")" + job + "\"}"});
    write(made);
    write(plan_log_append(view(), job, "PUT", text + job, {"test", {1}}).tx);
    REQUIRE(job_log_pieces(*view(), job) == text + job);
  }
  for (int turn = 0; turn < 20; ++turn)
    world.loop.run_one_for(std::chrono::milliseconds(5));
  CHECK(files->content.empty());
  becomes(true);
  world.until([&] {
    return std::all_of(jobs.begin(), jobs.end(),
                       [&](const std::string& job) { return log_parts(*view(), job).size() == 1; });
  });
  for (const auto& job : jobs) {
    CHECK(files->content.at(log_parts(*view(), job).front().id) == text + job);
    CHECK(job_log_pieces(*view(), job).empty());
  }
}
