#include "actors/node/escalation.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::node {

namespace {

using msg::actor_condition;
using msg::repair_step;
using namespace std::chrono_literals;

/// The role has moved by then, if it is to move.
constexpr auto first_revive_delay = 1s;
constexpr auto first_restart_delay = 500ms;
/// Long work, such as loading a snapshot, blocks a thread too.
constexpr auto blocked_daemon_restart_delay = 60s;
constexpr auto unstable_for = 10s;
constexpr auto fault_over_after = 60s;

std::chrono::milliseconds repair_delay(const msg::actor_status& status) {
  if (status.condition == actor_condition::blocked)
    return blocked_daemon_restart_delay;
  if (status.repairs == 0 && status.condition == actor_condition::stuck)
    return first_restart_delay;
  return std::min<std::chrono::milliseconds>(first_revive_delay * (1U << std::min(status.repairs, 5U)),
                                             longest_repair_delay);
}

bool allows_daemon_restart(const msg::actor_status& status) {
  const bool repairs_failed =
      actor_repair(status.condition) && status.repairs >= repairs_before_daemon_restart;
  return status.daemon_restart_refusal.empty() &&
         (repairs_failed || status.condition == actor_condition::blocked);
}

} // namespace

std::optional<repair_step> actor_repair(actor_condition condition) {
  if (condition == actor_condition::failed)
    return repair_step::revive;
  if (condition == actor_condition::stuck)
    return repair_step::restart_actor;
  return std::nullopt;
}

std::optional<repair_step> due_repair(const msg::actor_status& status, std::chrono::milliseconds grace) {
  if (status.waited < repair_delay(status) + grace)
    return std::nullopt;
  return allows_daemon_restart(status) ? repair_step::restart_daemon : actor_repair(status.condition);
}

msg::repair_order order_for(std::uint64_t run, const msg::actor_status& status, repair_step step) {
  return {run, status.actor, status.life, status.repairs, step};
}

bool still_applies(const msg::repair_order& order, std::uint64_t run, const msg::actor_status& status) {
  const bool allowed = order.step == repair_step::restart_daemon
                           ? allows_daemon_restart(status)
                           : order.step == actor_repair(status.condition);
  return allowed && order.run == run && order.actor == status.actor && order.life == status.life &&
         order.repairs == status.repairs;
}

bool uploads_need(msg::part_set own, const std::vector<msg::part_set>& others, std::size_t voters) {
  // Content travels between the members' APIs, and needs no `cluster` once it has been set up, and no `boot`.
  const auto stores_files = [](msg::part_set faults) {
    return msg::duty_table::remaining(faults.without({msg::part::cluster, msg::part::boot,
                                                      msg::part::boot_listener, msg::part::clock}))
        .has(msg::duty::serve_files);
  };
  const auto remaining = static_cast<std::size_t>(std::ranges::count_if(others, stores_files));
  return stores_files(own) && remaining == voters / 2;
}

void fault_history::note_exit(duration now) {
  if (const auto before = std::exchange(last_exit_, now); before && now - *before < unstable_for)
    unstable_until_ = now + unstable_for;
}

void fault_history::observe(bool faulty, bool after_daemon_restart, duration now) {
  if (!faulty) {
    waiting_since_.reset();
    if (last_fault_ && now - *last_fault_ >= fault_over_after) {
      last_fault_.reset();
      repairs_ = 0;
    }
    return;
  }
  if (!std::exchange(last_fault_, now))
    survived_daemon_restart_ = after_daemon_restart;
  waiting_since_ = waiting_since_.value_or(now);
  unstable_until_ = now + unstable_for;
}

void fault_history::note_repair(duration now) {
  ++repairs_;
  waiting_since_ = now;
}

} // namespace holdfast::node
