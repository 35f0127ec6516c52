// node: the root supervisor. It starts the children, watches them, starts again what ended, shows the live
// tree, and ends everything in order. It knows nothing of what a child does: the assembly (tools/holdfastd)
// hands it functions.
//
// Children come in groups. A group of one is restarted alone; the members of a larger group share state that
// is only consistent as a whole, so when one ends the others are ended too and all start anew once the last
// is gone.
//
// A group that has used up its restarts, or has a stuck actor, is repaired on the order of the leader's supervisor, or of this one
// if there is no leader (escalation.hpp).
#pragma once

#include "actors/node/escalation.hpp"
#include "actors/node/progress_monitor.hpp"
#include "actors/node/restart_policy.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/shared/group_snapshot.hpp"
#include "messages/cluster.hpp"
#include "messages/escalation.hpp"
#include "messages/vitals.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::node {

struct child_group {
  std::string name;
  /// Names of the actors, in the order `start` returns them. Each needs a row in msg::part_table.
  std::vector<std::string> members;
  /// Spawns all members. Called on the supervisor's thread; may throw, which counts as an end.
  std::function<std::vector<caf::actor>()> start;
  /// All members of the last life are gone (or about to be); aim relays at nobody.
  std::function<void()> stopped;
  std::set<std::string> own_threads{}; ///< the members that have a thread of their own, on which they may wait for the disk
};

struct supervisor_config {
  runtime::directory_ptr directory;
  std::vector<child_group> groups; ///< in the order of start; ended in the opposite order
  restart_limits limits;
  std::chrono::milliseconds suspend_limit{60'000}; ///< a suspended actor goes on by itself after that
  /// Called at every look and every change. May be null.
  std::function<void(const msg::actor_health&)> pulse;
  /// Ends the process for its service manager to start it again. Null: there is no service manager.
  std::function<void(bool in_order, const std::string& reason)> restart_daemon;
  /// Why the installed program would not start; empty: it would. May be null.
  std::function<std::string()> program_defect;
  /// A fault that begins before this time has survived a restart of the daemon.
  std::chrono::steady_clock::time_point restarted_for_fault_until;
  std::uint64_t run = 0; ///< which start of the daemon this is
  bool paired = false;
  msg::supervisor_channel links; ///< a relay; may be null
  msg::cluster_actor cluster;    ///< a relay; needed if there are other members
  msg::consensus_actor consensus; ///< likewise
  std::shared_ptr<const runtime::group_snapshot> group = std::make_shared<runtime::group_snapshot>();
  std::function<std::string(const std::string& raft_id)> member_name; ///< may be null
  std::shared_ptr<runtime::published<msg::supervision_view_ptr>> view =
      std::make_shared<runtime::published<msg::supervision_view_ptr>>();
  /// Changes how the consensus group starts the next time.
  std::function<void(const msg::restart_plan&)> plan_restart;
};

using again_atom = caf::atom_constant<caf::atom("again")>;
using look_atom = caf::atom_constant<caf::atom("look")>;
using due_atom = caf::atom_constant<caf::atom("due")>;
using supervisor_self =
    msg::member_supervisor_actor::extend<caf::reacts_to<again_atom, std::uint64_t>, caf::reacts_to<look_atom>,
                                         caf::reacts_to<due_atom, std::string, std::uint64_t>>;

class supervisor_impl final : public runtime::counting_actor<supervisor_self::base> {
public:
  supervisor_impl(caf::actor_config& cfg, runtime::card_ptr card, supervisor_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override;
  void abandon() override;
  bool ends_suspension(const runtime::message_content& content) override;

private:
  struct group_state {
    restart_policy policy;
    std::vector<caf::actor> actors; ///< null: gone
    bool stopping = false;          ///< members were asked to end; waiting for the last
    bool renewing = false;          ///< that was planned: no failure, and the next life begins at once
    bool failed = false;
    fault_history history{};
  };
  struct peer_supervisor {
    msg::supervisor_report report;
    std::chrono::milliseconds heard{0};
    msg::repair_order last_order{};
  };
  /// The member whose daemon this supervisor has last told to restart.
  struct daemon_restart {
    std::string member;
    std::uint64_t run = 0;
    std::chrono::milliseconds until{0};
  };

  void start_group(std::size_t at);
  void child_ended(const caf::down_msg& down);
  void group_gone(std::size_t at);
  void set_states(std::size_t at, runtime::life_state state);
  void look_for_stuck();
  /// Gives the group of that actor a new life, which is what its settings have become (a join).
  void renew(const std::string& name, const caf::actor& actor);
  [[nodiscard]] std::string revive(const std::string& name);
  void revive_group(std::size_t at);
  [[nodiscard]] std::optional<std::size_t> group_of(const std::string& name) const;
  void log_last_messages(const std::string& name) const;
  void suspend(const std::string& name, runtime::actor_card& card);
  void stall(const std::string& name, runtime::actor_card& card);
  void end_suspension(const std::string& name, std::uint64_t number);
  [[nodiscard]] caf::actor child(const std::string& name) const;
  void end_next_group();
  [[nodiscard]] std::string control(msg::actor_command verb, const std::string& name);
  [[nodiscard]] static bool all_gone(const group_state& group);

  // supervisor_repairs.cpp. A `member` is a raft id; an empty one means this member.
  [[nodiscard]] bool is_faulty(std::size_t at, const std::string& name) const;
  [[nodiscard]] bool is_suspended(const std::string& name) const;
  void report_health();
  [[nodiscard]] msg::actor_status status_of(std::size_t at, const std::string& name) const;
  [[nodiscard]] std::string daemon_restart_refusal(std::size_t at, const std::string& name) const;
  [[nodiscard]] msg::supervisor_report own_report() const;
  [[nodiscard]] std::string own_id() const;
  [[nodiscard]] std::string name_of(const std::string& raft_id) const;
  void supervise_members();
  void take_message(const std::string& from, const msg::supervisor_message& message);
  void decide(const std::string& member, const msg::supervisor_report& report,
              std::chrono::milliseconds grace);
  /// `refusal`: why the daemon is not restarted instead; empty if that is not due.
  void repair_actor(const std::string& member, std::uint64_t run, const msg::actor_status& status,
                    const std::string& refusal);
  void consider_daemon_restart(const std::string& member, const msg::supervisor_report& report,
                               const msg::actor_status& status);
  /// Only on the leader. Ends with an order for either the daemon or the actor.
  void request_restart_turn(const std::string& member, const msg::repair_order& order,
                            const msg::actor_status& status);
  [[nodiscard]] bool is_needed_for_uploads(const std::string& member, const msg::consensus_status& known) const;
  void issue(const std::string& member, const msg::repair_order& order, const msg::actor_status& status);
  void perform(const msg::repair_order& order, const std::string& decided_by);

  supervisor_config config_;
  std::vector<group_state> groups_;
  progress_monitor progress_;
  std::chrono::milliseconds elapsed_{0}; ///< counted in looks, so none passes while the process is paused
  std::chrono::milliseconds next_report_{0};
  std::map<std::string, peer_supervisor> peers_; ///< by raft id
  daemon_restart restarting_;
  bool asking_for_turn_ = false;
  std::map<std::string, std::uint64_t> suspensions_; ///< how many there were, by name
  bool ending_ = false;
};

/// Starts it on the event loop. Any thread. Throws std::logic_error if an actor has no row in msg::part_table.
[[nodiscard]] msg::member_supervisor_actor start_supervisor(caf::actor_system& system, runtime::card_ptr card,
                                                            supervisor_config config);

} // namespace holdfast::node
