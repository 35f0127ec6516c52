// The state machine of a machine: its task list, and the bootenv and context in which each task runs (contract §5.1).
// Clients' writes and jobs change these fields only through transition(). Pure: any thread.
// Requirements: API-15, API-16, API-17, API-18, API-19.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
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
  bool runnable = false;
  std::string context{};
  std::string base_context{}; ///< Meta.BaseContext
  std::string os{};
  /// The bootenv changed during a job. drpcli notices that only while the machine is runnable, so the end of the job
  /// makes it runnable again, but no job starts until a client has changed `runnable`.
  bool reboot_pending = false;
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
  std::function<std::string(const std::string& boot_env)> os_of{};
  /// Why a machine cannot enter this stage, bootenv or context; empty if it can.
  std::function<std::string(std::string_view kind, const std::string& name)> obstacle{};
};

struct machine_write {
  task_list wanted;
  bool force = false;
  bool by_machine = false;
  bool during_job = false;
  bool imported = false; ///< an exported machine, which keeps its place in its list
};

/// An agent asks for its next job. The machine is runnable.
struct job_request {
  std::string context;
  bool current_done = false; ///< the task at `current` has finished
  std::string obstacle{};    ///< why no entry may run; empty: none
};

struct job_end {
  bool failed = false;
  bool is_current = false;  ///< the list has not been replaced or rewound since the job began
  bool agent_exits = false; ///< the task asked it to stop, reboot or power off
};

using machine_event = std::variant<machine_write, job_request, job_end>;

struct task_list_verdict {
  task_list list;         ///< to be stored, unless it is refused
  std::string refusal{};  ///< empty: none
  bool makes_job = false; ///< for the entry at `list.current`
  std::string failure{};  ///< why that job fails without running; empty: the agent runs it
};

/// `before` is null only for the write that creates the machine.
[[nodiscard]] task_list_verdict transition(const task_list* before, machine_event event, const task_sources& sources);

/// The first entry that has not finished.
[[nodiscard]] std::size_t next_entry(const task_list& list, bool current_done);

/// transition() for a user's write. `force` allows to leave a stage with pending tasks, and to set stage and
/// bootenv within a workflow.
[[nodiscard]] task_list_verdict change_task_list(const task_list* before, task_list wanted, bool force,
                                                 const task_sources& sources);

} // namespace holdfast::api
