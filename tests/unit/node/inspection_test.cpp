#include "actors/protocol/inspection/actor_names.hpp"
#include "actors/protocol/inspection/wait_chains.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/mailbox_counts.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "store/duties.hpp"

#include <doctest/doctest.h>

namespace holdfast::protocol {
namespace {

actor_report running_actor(const char* name, std::vector<wait_report> waits = {},
                           std::vector<task_report> tasks = {}) {
  return {.actor = name, .status = "running", .waits = std::move(waits), .tasks = std::move(tasks)};
}

task_report blocked_task(std::string name, wait_report wait, std::uint64_t request = 0) {
  return {std::move(name), "user", 1, wait.for_ms, true, request, std::move(wait)};
}

std::vector<wait_chain> chains_of(std::vector<actor_report> actors) {
  return explain_waits({{"id", {"one", std::move(actors)}}});
}

TEST_CASE("every actor that can be started has a purpose") {
  for (const auto& row : msg::part_table)
    CHECK_MESSAGE(runtime::purpose_of(row.name).empty() != row.is_actor, std::string(row.name));
}

TEST_CASE("a chain follows a request to the task that serves it, and contains the shorter chains") {
  const auto chains = chains_of(
      {running_actor("api", {}, {blocked_task("POST", {"a response", 500, "cluster", "", "", 7})}),
       running_actor("cluster", {},
                     {blocked_task("other", {"a timer", 5}, 6), blocked_task("remove", {"files", 400}, 7)})});
  REQUIRE(chains.size() == 1);
  CHECK(chains[0].steps.back().text == "remove from user waits for files");
}

TEST_CASE("a task that waits for an unnamed event is explained by the actor's blocked one") {
  auto reader = blocked_task("read", {"an event", 500}, 7);
  reader.blocked = false;
  const auto chains =
      chains_of({running_actor("api", {}, {blocked_task("GET", {"a response", 500, "transfer", "", "", 7})}),
                 running_actor("transfer", {}, {blocked_task("upload", {"the disk", 600}), reader})});
  REQUIRE(chains.size() == 1);
  CHECK(chains[0].steps.back().text == "upload from user waits for the disk");
}

TEST_CASE("a member without a report is a cause, and differs from one without the actor") {
  cluster_reports cluster{{"1", {"one", {running_actor("peer:two")}}}, {"2", {"two"}}};
  CHECK(explain_waits(cluster).at(0).steps.back().text.starts_with("did not report, but is connected"));
  CHECK_FALSE(explain_waits(cluster).at(0).steps.back().text.contains("release"));
  cluster["2"].lacks_command = true;
  CHECK(explain_waits(cluster).at(0).steps.back().text.ends_with("runs a release before 0.5.0"));
  cluster["2"].actors = {running_actor("etcd", {{"a response", -1, "etcd", "1"}})};
  CHECK(explain_waits(cluster).at(0).steps.back().text == "is not enabled on this member");
}

TEST_CASE("short, routine and open-ended waits start no chain") {
  auto poll = blocked_task("GET", {"an event", 60'000});
  poll.blocked = false;
  CHECK(chains_of({running_actor("api", {{"a sync", 0}}, {poll, blocked_task("PUT", {"a response", 99})})})
            .empty());
}

TEST_CASE("a cycle of waits is reported once") {
  const auto chains = chains_of({running_actor("a", {{"b", -1, "b"}}), running_actor("b", {{"a", -1, "a"}})});
  REQUIRE(chains.size() == 1);
  CHECK(chains[0].steps.size() == 2);
}

TEST_CASE("many victims of one cause do not hide another") {
  auto stalled = running_actor("replay", {{"outdated", -1}});
  stalled.queued = 3;
  stalled.step_ms = stalled.state_age_ms = 2000;
  const std::vector victims(100, blocked_task("PUT", {"a response", 900, "replay"}));
  const auto chains =
      chains_of({running_actor("api", {}, victims), stalled, running_actor("vip", {{"a script", -1}})});
  REQUIRE(chains.size() == 101);
  CHECK(chains[0].steps.back().text == "has handled no message for 2.0 s, with 3 queued");
  CHECK(chains[1].steps.back().text == "waits for a script");
}

TEST_CASE("IDs become names unless two members share one, and long texts end between characters") {
  const member_list members{{"id1", "id1-host", "raft1"}, {"id2", "twin"}, {"id3", "twin"}};
  CHECK(with_member_names("id1, id2, id1", members) == "id1-host, id2, id1-host");
  CHECK(with_member_names("x\xE2\x80\xAEy", {}) == "x?y");
  CHECK(with_member_names(std::string(199, 'x') + "\xC3\xA4x", {}) == std::string(199, 'x') + "...");
}

TEST_CASE("a mailbox is counted by type and sender, within a bound") {
  runtime::mailbox_counts counts;
  const auto* api = runtime::intern("api");
  const auto* etcd = runtime::intern("etcd");
  const auto queued_by = [&counts](runtime::label sender) {
    std::uint64_t sum = 0;
    for (const auto& row : counts.rows())
      sum += row.sender == sender ? row.queued : 0;
    return sum;
  };
  counts.add(1, api, false);
  counts.add(1, etcd, true);
  CHECK(runtime::label_text(counts.remove(1, nullptr)) == "etcd");
  counts.remove(1, api);
  counts.undo_remove();
  CHECK(queued_by(api) == 1);
  CHECK(queued_by(etcd) == 0);
  for (std::uint64_t type = 2; type < 1000; ++type)
    counts.add(type, etcd, false);
  CHECK(counts.rows().size() == 128);
  counts.remove(999, etcd);
  CHECK(queued_by(etcd) == 126);
  counts.clear();
  CHECK(queued_by(etcd) == 0);
}

TEST_CASE("request rates are bounded and expire") {
  constexpr std::int64_t second_ns = 1'000'000'000;
  runtime::task_list tasks;
  for (int user = 0; user < 1000; ++user) {
    tasks.count_requests("flood", 3, 11 * second_ns);
    tasks.count_requests(std::to_string(user), 1, 11 * second_ns);
  }
  CHECK(tasks.rates(13 * second_ns).size() == 256);
  CHECK(tasks.rates(13 * second_ns).at("flood") == 1000);
  CHECK(tasks.rates(14 * second_ns).empty());
}

} // namespace
} // namespace holdfast::protocol
