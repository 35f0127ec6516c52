// The typed interfaces of the rooms. A room sees another only through these (architecture §1).
// Atom names carry at most ten characters (CAF 0.17).
#pragma once

#include "messages/read.hpp"
#include "store/member_summary.hpp"
#include "store/replica.hpp"
#include "store/object_view.hpp"
#include "store/service_status.hpp"
#include "store/transaction.hpp"

#include <caf/all.hpp>
#include <raft/output.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::msg {

using write_atom = caf::atom_constant<caf::atom("write")>;
using read_atom = caf::atom_constant<caf::atom("read")>;
using changes_atom = caf::atom_constant<caf::atom("changes")>;
using status_atom = caf::atom_constant<caf::atom("status")>;
using actors_atom = caf::atom_constant<caf::atom("actors")>;
using control_atom = caf::atom_constant<caf::atom("control")>;
using renew_atom = caf::atom_constant<caf::atom("renew")>;

enum class actor_command : std::uint8_t {
  kill,
  suspend,
  resume,
  revive, ///< starts a group that had failed permanently
  renew,  ///< restarts the actor's group at once, which counts as no failure
  stall,  ///< the actor behaves as if it were stuck, until a supervisor restarts it
};
inline constexpr std::array<std::string_view, 6> actor_command_names{"kill",   "suspend", "resume",
                                                                     "revive", "renew",   "stall"};

struct restart_plan; // messages/restart_plan.hpp
using restart_plan_ptr = std::shared_ptr<const restart_plan>;

/// How far a member is, as the leader knows it.
struct member_progress {
  std::string id;
  std::uint64_t match = 0;  ///< durable there up to this index
  std::uint64_t behind = 0; ///< entries missing to the leader's last one
  std::int64_t silent_ms = 0;
  bool snapshot = false; ///< is being fed a snapshot
  std::int64_t stalled_ms =
      0;                   ///< for how long it has been behind without progress; 0: not long enough to count
  bool reconnects = false; ///< it has been in contact since it stalled, so it is not simply down
};

/// One member for status calls (contract §8.1, NodeInfo).
struct member_row {
  std::string consensus_id;
  std::string name; ///< --drp-id, else the host's name; empty: the member has not told it
  std::string virt_interface;
  std::string virt_interface_script;
  std::string consensus_addr;
  std::string api_url;
  std::string api_fingerprint;     ///< SHA-256 of the certificate shown at api_url; empty: not known
  std::string cluster_fingerprint; ///< the same of where the cluster is met as a whole; empty: not known
  bool passive = true;
  bool observer = false;
  bool offline = false;
  bool learner = false;      ///< still catching up: no vote
  std::uint64_t handled = 0; ///< it holds everything up to here, files included, as it said itself
  std::uint64_t logged = 0;  ///< its log is durable up to here; only the leader knows, of others
};

/// Consensus as one node sees it, for status calls; always answered at once, without quorum too.
struct consensus_status {
  std::string node_id;   ///< ConsensusID of this node
  std::string leader_id; ///< empty: none known
  std::string active_id; ///< empty: none
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t durable_index = 0;
  std::uint64_t last_index = 0;
  std::optional<raft::role> raft_role{}; ///< nothing while the log is being read
  std::string role; ///< the name of `raft_role`, or "starting"; for output only
  std::vector<std::string> members;
  std::size_t voters = 0;
  bool joint = false; ///< the members are changing: those before and those after are all in `members`
  bool disk_full = false;
  std::vector<member_progress> progress; ///< on the leader alone
  std::vector<member_row> rows;          ///< filled by the node's cluster
  std::uint64_t backup_bytes = 0;        ///< that backups of this node take; by the same
  bool catching_up = false;              ///< see cluster_snapshot; by the same
  member_digest own;
  std::vector<heard_digest> digests; ///< of the others, none older than two seconds
  bool role_moves_often = false;     ///< the rules have moved the active role so often that it stays now
  std::string own_figures;           ///< what was measured for own.illness, for people
  std::string last_move_cause; ///< of the last change of the active member: one of move_causes, or cause_lost
  std::map<std::string, std::uint64_t> active_changes; ///< that this daemon saw, by cause
  // Known to the leader only.
  std::optional<std::size_t>
      failure_tolerance;                  ///< see store/redundancy.hpp
  std::vector<replica> replicas{};        ///< all members, without names
  std::string write_refusal;              ///< why writes fail now; empty: they work
  std::vector<std::string> successors;    ///< raft ids of those that could take over at once, the best first
  std::vector<service_status> services{}; ///< of this host
  std::vector<part_fault> faults{};       ///< of this member: own.faults with their reasons
  std::vector<member_summary> view{};     ///< this member's, and those that any member in reach hears

  /// This node's activation is applied and its lease is valid. Reports use node_status instead.
  [[nodiscard]] bool holds_activation() const { return !active_id.empty() && active_id == node_id; }
  [[nodiscard]] bool leads() const { return !leader_id.empty() && leader_id == node_id; }
  void set_role(raft::role next) {
    raft_role = next;
    role = to_string(next);
  }
};

/// One row of `GET /api/v3/system/actors` (architecture §9).
struct actor_row {
  std::string name;
  std::string parent;
  std::string state; ///< running, suspended, restarting, failed, stopped, away
  std::uint64_t id = 0;
  std::uint64_t messages = 0;
  std::uint64_t earlier_messages = 0; ///< of them in the lives before this one
  std::uint64_t busy_ns = 0;
  std::uint64_t longest_ns = 0;
  std::uint64_t mailbox = 0;
  std::uint64_t mailbox_high = 0;
  std::uint64_t restarts = 0;
  std::int64_t started_ms = 0;
  std::string last_error;
  std::vector<std::string> watches;    ///< actors of other members that it watches, as ACTOR@MEMBER
  std::vector<std::string> watched_by; ///< actors of other members that watch it, likewise
  bool killed = false;                 ///< `last_error` is a kill, not a failure of its own
};

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::transaction_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::changes_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::write_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::read_result)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::consistency)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::actor_command)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::restart_plan_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::consensus_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<holdfast::msg::actor_row>)

namespace holdfast::msg {

/// replay: the store. `write` proposes and answers when applied; `read` answers with a view.
/// `changes` subscribes the sender-given actor: it receives (changes_atom, changes_ptr) after every batch,
/// null when a snapshot came instead of single changes.
using replay_actor = caf::typed_actor<caf::replies_to<write_atom, transaction_ptr>::with<write_result>,
                                      caf::replies_to<read_atom, consistency>::with<read_result>,
                                      caf::reacts_to<changes_atom, caf::actor>,
                                      caf::replies_to<status_atom>::with<consensus_status>>;

/// node: the root supervisor. `control` takes an actor's name. `renew` restarts the consensus group with a plan.
/// Both answer with an empty string or the reason for refusing.
using node_actor =
    caf::typed_actor<caf::replies_to<actors_atom>::with<std::vector<actor_row>>,
                     caf::replies_to<renew_atom, restart_plan_ptr>::with<std::string>,
                     caf::replies_to<control_atom, actor_command, std::string>::with<std::string>>;

} // namespace holdfast::msg
