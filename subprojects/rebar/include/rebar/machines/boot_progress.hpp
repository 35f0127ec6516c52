// Notices machines that do not get on with their workflow. Log format 5. Pure; any thread; metered.
//
//   prefix           key    object
//   _boot_progress   UUID   {"Since": ms of log time, "BootEnv": NAME, "Boots": n}
//
// "Since" is when the machine was given work, or 0 if an operator has paused it. "Boots" counts the requests for its
// script of the installer "BootEnv" since then, up to looping_boots.
#pragma once

#include "objects/transaction_draft.hpp"
#include "rebar/jobs/task_list.hpp"

#include <optional>

namespace holdfast::api {

inline constexpr std::string_view boot_progress_prefix = "_boot_progress";
inline constexpr std::uint64_t looping_boots = 3;

/// For `holdfast doctor`.
struct provisioning_finding {
  std::string_view rule;
  std::string what;
  std::string remedy;
};

/// Follows a client's write of a machine. A machine's own writes count only if they change its workflow or bootenv, because
/// an installer rewinds the task list at every boot.
void note_assignment(transaction_draft& draft, std::string_view machine, const task_list& was,
                     const task_list& is, bool by_machine, msg::log_time now);

/// Counts a request for the machine's boot script. Anyone can send one, so this returns nothing once the count is full.
[[nodiscard]] std::optional<msg::transaction>
plan_boot_count(const msg::view_ptr& view, std::string_view machine, std::string_view boot_env);

/// At most a screenful.
[[nodiscard]] std::vector<provisioning_finding> stalled_machines(const msg::object_view& view,
                                                                 msg::log_time now);
[[nodiscard]] std::vector<provisioning_finding> held_installations(const msg::object_view& view);

} // namespace holdfast::api
