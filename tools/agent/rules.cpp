#include "tools/agent/rules.hpp"

namespace holdfast::agent {

std::string_view outcome::state() const {
  if (failed)
    return "failed";
  return incomplete ? "incomplete" : "finished";
}

std::string_view outcome::exit_state() const {
  if (failed)
    return "failed";
  return request.empty() ? "complete" : request;
}

outcome outcome_of_exit(int status, bool original_codes) {
  if (original_codes)
    return status < 0 || status > 3 ? outcome{true}
                                    : outcome{false, status >= 2, status % 2 == 1 ? "reboot" : ""};
  constexpr int incomplete_bit = 128;
  const bool incomplete = (status & incomplete_bit) != 0;
  switch (status & ~incomplete_bit) {
  case 0:
    return {false, incomplete};
  case 16:
    return {false, incomplete, "stop"};
  case 32:
    return {false, incomplete, "poweroff"};
  case 64:
    return {false, incomplete, "reboot"};
  default:
    return {true};
  }
}

outcome outcome_of_task(outcome action, bool is_last) {
  // As in Digital Rebar, "incomplete" alone from an earlier action only skips the rest of the task.
  if (!action.failed && !is_last)
    action.incomplete = !action.request.empty();
  return action;
}

bool is_installer(std::string_view boot_env) {
  return boot_env.ends_with("-install");
}

step next_step(const machine_facts& machine, const saved_state& state, bool has_context) {
  if (machine.held)
    return step::hold;
  // A second reboot would end in this system again, for example because the firmware prefers the disk.
  if (!has_context && machine.boot_env != state.boot_env)
    return machine.assignment == state.rebooted_for ? step::wait : step::leave_boot_env;
  if (!has_context && !state.announced)
    return step::announce;
  if (machine.complete)
    return step::finish;
  return machine.runnable && machine.in_context ? step::run_job : step::wait;
}

} // namespace holdfast::agent
