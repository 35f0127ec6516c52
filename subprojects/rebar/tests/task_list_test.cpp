// The table of rules for a machine's task list, case by case.
#include "rebar/jobs/task_list.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace holdfast::api;

namespace {

using task_names = std::vector<std::string>;

task_sources known_stages() {
  const auto stage = [](const std::string& name) -> std::optional<stage_content> {
    static const std::map<std::string, stage_content> all{
        {"none", {}}, {"look", {"", {"a"}}}, {"install", {"inst", {"b", "c"}}}};
    return all.contains(name) ? std::optional(all.at(name)) : std::nullopt;
  };
  const auto stages_of = [](const std::string& name) -> std::optional<task_names> {
    static const std::map<std::string, task_names> all{{"both", {"look", "install"}},
                                                       {"second", {"install"}},
                                                       {"empty", {}},
                                                       {"endless", task_names(5001, "look")}};
    return all.contains(name) ? std::optional(all.at(name)) : std::nullopt;
  };
  return {stage, stages_of};
}

struct list_case {
  const char* what;
  std::optional<task_list> before;
  task_list wanted;
  task_list stored;
  std::string refusal{}; ///< a part of it
  bool force = false;
};

task_list plain_list(task_names tasks, std::int64_t current, bool complete, std::string stage = "none") {
  return {"", std::move(stage), "local", std::move(tasks), current, complete};
}

void check_cases(const std::vector<list_case>& cases) {
  for (const auto& one : cases) {
    INFO(std::string(one.what));
    const auto got =
        change_task_list(one.before ? &*one.before : nullptr, one.wanted, one.force, known_stages());
    CHECK(got.refusal.empty() == one.refusal.empty());
    CHECK(got.refusal.find(one.refusal) != std::string::npos);
    CHECK((!one.refusal.empty() || got.list == one.stored));
  }
}

const task_list idle_list = plain_list({}, 0, true);
const task_list waiting_list = plain_list({"a", "b", "c"}, -1, false);
const task_list running_list = plain_list({"a", "b", "c"}, 1, false);
const task_list ended_list = plain_list({"a"}, 0, true);
const task_list installing{"", "install", "inst", {"b", "c"}, -1, false};
const task_names of_both{"stage:look", "a", "stage:install", "bootenv:inst", "b", "c"};
const task_list in_both{"both", "look", "local", of_both, -1, false};

} // namespace

TEST_CASE("API-15 a stage brings its tasks and its bootenv") {
  check_cases({
      {"new", {}, plain_list({}, 0, false, "install"), installing},
      {"new, without tasks", {}, plain_list({}, 7, false), idle_list},
      {"new, with its own tasks", {}, plain_list({"a", "b", "c"}, 2, true), waiting_list},
      {"new, the stage's tasks win", {}, plain_list({"a"}, 0, true, "install"), installing},
      {"changed", idle_list, plain_list({}, 0, true, "install"), installing},
      {"without a bootenv", ended_list, plain_list({"a"}, 0, true, "look"),
       plain_list({"a"}, -1, false, "look")},
      {"without tasks", plain_list({"a"}, 0, true, "look"), ended_list, idle_list},
  });
}

TEST_CASE("API-16 a workflow lists all its stages, and owns stage and bootenv") {
  check_cases({
      {"new", {}, {"both", "none", "local"}, in_both},
      {"set while tasks are pending", running_list, {"both", "none", "local"}, in_both},
      {"another",
       in_both,
       {"second", "look", "local"},
       {"second", "install", "inst", {"stage:install", "bootenv:inst", "b", "c"}, -1, false}},
      {"without stages", ended_list, {"empty", "none", "local"}, {"empty", "none", "local"}},
      {"too long", idle_list, {"endless", "none", "local"}, {}, "more than 10000 tasks"},
      {"left", in_both, {"", "look", "local", of_both, -1, false}, idle_list},
      {"left for a stage", in_both, {"", "install", "local", of_both, -1, false}, installing},
      {"stage", in_both, {"both", "install", "local", of_both, -1, false}, {}, "stage not allowed"},
      {"bootenv", in_both, {"both", "look", "inst", of_both, -1, false}, {}, "bootenv not allowed"},
      {"forced",
       in_both,
       {"both", "install", "local", of_both, -1, false},
       {"both", "install", "local", of_both, -1, false},
       "",
       true},
  });
}

TEST_CASE("API-17 the first tasks begin the list, and none end it") {
  check_cases({
      {"first", idle_list, plain_list({"a", "b", "c"}, 0, true), waiting_list},
      {"none", waiting_list, plain_list({}, -1, false), idle_list},
      {"none, after going back", running_list, plain_list({}, -1, false), idle_list},
      {"more, after the end", ended_list, plain_list({"a", "b"}, 0, true), plain_list({"a", "b"}, 0, false)},
      {"nothing changes", ended_list, ended_list, ended_list},
      {"a client does not complete it", waiting_list, plain_list({"a", "b", "c"}, -1, true), waiting_list},
  });
}

TEST_CASE("API-18 CurrentTask goes back, and only jobs advance it") {
  check_cases({
      {"on", waiting_list, plain_list({"a", "b", "c"}, 0, false), {}, "from -1 to 0 without running jobs"},
      {"far, forced", running_list, plain_list({"a", "b", "c"}, 99, false), {}, "from 1 to 99", true},
      {"back", ended_list, plain_list({"a"}, -1, true), plain_list({"a"}, -1, false)},
      {"too far back", ended_list, plain_list({"a"}, -2, true), {}, "less than -1"},
  });
}

TEST_CASE("API-19 pending tasks hold the stage, and those that began stay") {
  const auto install = plain_list({"a", "b", "c"}, 1, false, "install");
  check_cases({
      {"stage", running_list, install, {}, "pending tasks unless forced"},
      {"stage, forced", running_list, install, installing, "", true},
      {"one that ran", running_list, plain_list({"c", "b", "c"}, 1, false), {}, "Cannot change tasks"},
      {"the one that runs", running_list, plain_list({"a", "c"}, 1, false), {}, "Cannot change tasks"},
      {"removed", running_list, plain_list({"a"}, 1, false), {}, "Cannot remove tasks"},
      {"all removed", running_list, plain_list({}, 1, false), {}, "Cannot remove tasks"},
      {"later ones", running_list, plain_list({"a", "b"}, 1, false), plain_list({"a", "b"}, 1, false)},
      {"all, after going back", running_list, plain_list({"c"}, -1, false), plain_list({"c"}, -1, false)},
      {"behind the end", plain_list({"a"}, 1, true), plain_list({"a", "b"}, 1, true),
       plain_list({"a", "b"}, 1, false)},
  });
}
