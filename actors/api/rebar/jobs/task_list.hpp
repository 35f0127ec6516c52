// The task list of a machine, and what follows when a client changes its workflow, its stage, the list or the
// place in it (contract §5.1). The rules are one table in task_list.cpp. Pure: any thread.
// Requirements: API-15, API-16, API-17, API-18, API-19.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::api {

/// These fields of a machine.
struct task_list {
  std::string workflow{};
  std::string stage{};
  std::string boot_env{};
  std::vector<std::string> tasks{};
  std::int64_t current = 0; ///< CurrentTask: the entry that runs or ran last; -1: none yet
  bool complete = true;     ///< WorkflowComplete; what a client sends there does not count
  bool operator==(const task_list&) const = default;
};

struct stage_content {
  std::string boot_env; ///< empty: the machine keeps its own
  std::vector<std::string> tasks;
};

/// Finds stages and workflows by name. The rules pass over one that is not there: validate() refuses it.
struct task_sources {
  std::function<std::optional<stage_content>(const std::string& stage)> stage;
  std::function<std::optional<std::vector<std::string>>(const std::string& workflow)> stages_of;
  std::function<std::vector<std::string>(const std::string& task)> prerequisites_of{};
};

struct task_list_verdict {
  task_list list;      ///< to be stored, unless it is refused
  std::string refusal; ///< empty: none
};

/// `before` is null for a new machine. `force` allows to leave a stage with pending tasks, and to set stage and
/// bootenv within a workflow.
[[nodiscard]] task_list_verdict change_task_list(const task_list* before, task_list wanted, bool force,
                                                 const task_sources& sources);

} // namespace holdfast::api
