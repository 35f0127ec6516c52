// What the supervisors of different members send each other (architecture §2). Each reports its actors to all others, and the
// leader's orders repairs.
#pragma once

#include "messages/actors.hpp"
#include "store/duty_types.hpp"

#include <chrono>
#include <variant>

namespace holdfast::msg {

enum class actor_condition : std::uint8_t {
  running,
  restarting,
  failed,    ///< it has used up its restarts
  stuck,     ///< it handles no messages although its thread runs
  blocked,   ///< its thread does not run, so it cannot be restarted
  suspended, ///< by an operator; so is every other actor of its group, for the purpose of repairs
};
inline constexpr std::array<std::string_view, 6> actor_condition_names{"running", "restarting", "failed",
                                                                       "stuck",   "blocked",    "suspended"};

struct actor_status {
  part actor = part::node;
  actor_condition condition = actor_condition::running;
  std::uint64_t life = 0;              ///< how often it has been started in this process
  std::uint32_t repairs = 0;           ///< since its group last ran for a minute without a fault
  std::chrono::milliseconds waited{0}; ///< since the fault began, or since the last repair
  std::string reason{};                ///< of the fault
  std::string
      daemon_restart_refusal{}; ///< why the daemon must not be restarted for this fault; empty: it may
  bool operator==(const actor_status&) const = default;
};

struct supervisor_report {
  std::uint64_t run = 0; ///< which start of the daemon
  bool leads = false;    ///< the sender repairs the other members
  std::vector<actor_status> actors{};
  bool operator==(const supervisor_report&) const = default;
};

enum class repair_step : std::uint8_t { restart_actor, revive, restart_daemon };
inline constexpr std::array<std::string_view, 3> repair_step_names{"restart", "revive", "restart-daemon"};

/// It repeats the reported state, so that a late or repeated order does nothing.
struct repair_order {
  std::uint64_t run = 0;
  part actor = part::node;
  std::uint64_t life = 0;
  std::uint32_t repairs = 0;
  repair_step step = repair_step::revive;
  std::string note{}; ///< for the journal: why no stronger step was chosen
  bool operator==(const repair_order&) const = default;
};

using supervisor_message = std::variant<supervisor_report, repair_order>;

struct supervised_member {
  std::string raft_id;
  supervisor_report report;
};

/// The supervisors that one member hears, its own first.
struct supervision_view {
  std::chrono::steady_clock::time_point made;
  std::vector<supervised_member> members;
};
using supervision_view_ptr = std::shared_ptr<const supervision_view>;

using supervise_atom = caf::atom_constant<caf::atom("supervise")>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::supervisor_message)

namespace holdfast::msg {

/// The string is a raft id: of the receiver when sent to `links` (empty: every member), and of the sender when sent to `node`.
/// A message is lost while the link is down.
using supervisor_channel = caf::typed_actor<caf::reacts_to<supervise_atom, std::string, supervisor_message>>;
using member_supervisor_actor = node_actor::extend_with<supervisor_channel>;

} // namespace holdfast::msg
