// What the agent does next, and what a script's exit status means. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::agent {

/// The result of a task's action, or of the whole task.
struct outcome {
  bool failed = false;
  bool incomplete = false;
  std::string_view request{}; ///< "stop", "poweroff", "reboot" or empty

  [[nodiscard]] std::string_view state() const;
  [[nodiscard]] std::string_view exit_state() const;
  bool operator==(const outcome&) const = default;
};

/// `original_codes` selects the table of tasks with the feature flag `original-exit-codes`.
[[nodiscard]] outcome outcome_of_exit(int status, bool original_codes);
/// The result of a task that ends with this action. `is_last`: the task has no further action.
[[nodiscard]] outcome outcome_of_task(outcome action, bool is_last);

/// Installers finish and reboot by themselves, so their agent exits where another one would reboot.
[[nodiscard]] bool is_installer(std::string_view boot_env);

/// What the agent remembers across its restarts.
struct saved_state {
  std::string boot_id{};      ///< of the kernel; the next three fields apply to this boot only
  std::string boot_env{};     ///< the one that is running
  bool announced = false;     ///< it has set Runnable, which an operator may have cleared since
  std::string power{};        ///< a command that is due
  std::string rebooted_for{}; ///< the `assignment` for which it has rebooted
};

struct machine_facts {
  std::string boot_env{};
  std::string assignment{}; ///< changes with the bootenv and with each reinstall
  bool in_context = true;   ///< its Context is the agent's
  bool runnable = false;
  bool complete = false;
  bool held = false; ///< its installation is, so the cluster neither boots the installer nor gives out jobs
};

enum class step : std::uint8_t { wait, announce, run_job, leave_boot_env, finish, hold };

/// An agent in a context runs on another host, so the machine's bootenv means nothing to it.
[[nodiscard]] step next_step(const machine_facts& machine, const saved_state& state, bool has_context);

} // namespace holdfast::agent
