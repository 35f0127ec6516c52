// Which repair a faulty actor gets next (architecture §2). The history of a fault stays on the member that has it, so a change of
// leader does not start the escalation again. Pure: times are handed in.
#pragma once

#include "messages/escalation.hpp"

#include <chrono>
#include <optional>

namespace holdfast::node {

/// Repairs of an actor after which its daemon is restarted.
inline constexpr std::uint32_t repairs_before_daemon_restart = 3;
inline constexpr std::chrono::seconds longest_repair_delay{30};
/// A member repairs itself when the leader's order is overdue by this much, as behind a one-way link.
inline constexpr std::chrono::seconds leader_grace{3};

/// The step that is due `grace` after its usual time; nothing if none is.
[[nodiscard]] std::optional<msg::repair_step> due_repair(const msg::actor_status& status,
                                                         std::chrono::milliseconds grace = {});
/// The step that replaces a restart of the daemon which was refused; nothing for a blocked actor.
[[nodiscard]] std::optional<msg::repair_step> actor_repair(msg::actor_condition condition);

[[nodiscard]] msg::repair_order order_for(std::uint64_t run, const msg::actor_status& status,
                                          msg::repair_step step);
/// Whether `order` was decided on the state that the actor still has, and its step is allowed in that state.
[[nodiscard]] bool still_applies(const msg::repair_order& order, std::uint64_t run,
                                 const msg::actor_status& status);

/// Whether uploads would lose their majority without a member that has the faults `own`. `others`: the faults of each other voter
/// that is heard.
[[nodiscard]] bool uploads_need(msg::part_set own, const std::vector<msg::part_set>& others,
                                std::size_t voters);

/// The faults and repairs of one group of actors. Times count from any fixed moment.
class fault_history {
public:
  using duration = std::chrono::milliseconds;

  void note_exit(duration now);
  /// At every change and every look. `after_daemon_restart`: the daemon exited for a fault a short while ago.
  void observe(bool faulty, bool after_daemon_restart, duration now);
  void note_repair(duration now);

  [[nodiscard]] std::uint32_t repairs() const { return repairs_; }
  [[nodiscard]] duration waited(duration now) const { return now - waiting_since_.value_or(now); }
  /// Restarting the daemon has not helped, so it is not tried again while the fault lasts.
  [[nodiscard]] bool survived_daemon_restart() const { return survived_daemon_restart_; }
  /// It was faulty, or exited twice, within the last ten seconds.
  [[nodiscard]] bool unstable(duration now) const { return now < unstable_until_; }

private:
  std::uint32_t repairs_ = 0;
  std::optional<duration> waiting_since_; ///< set while it is faulty
  std::optional<duration> last_fault_;    ///< cleared once the fault is over
  std::optional<duration> last_exit_;
  duration unstable_until_{0};
  bool survived_daemon_restart_ = false;
};

} // namespace holdfast::node
