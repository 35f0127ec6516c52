// node: the root supervisor. It starts the children, watches them, starts again what ended, shows the live
// tree, and ends everything in order. It knows nothing of what a child does: the assembly (tools/holdfastd)
// hands it functions.
//
// Children come in groups. A group of one is restarted alone; the members of a larger group share state that
// is only consistent as a whole, so when one ends the others are ended too and all start anew once the last
// is gone.
//
// An actor that has messages and handles none for long is stuck: suspended, or blocked where nothing may
// block. It is not restarted, for it may hold the only word on what became of a write; but a critical one
// makes the verdict on this node bad until it moves again. The time is counted in looks, so none passes while the
// whole process stands still.
#pragma once

#include "actors/node/restart_policy.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "messages/actors.hpp"
#include "messages/vitals.hpp"
#include "util/fatal.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace holdfast::node {

struct child_group {
  std::string name;
  std::vector<std::string> members; ///< names of the actors, in the order `start` returns them
  bool critical = false;            ///< without it this node must not be the active one
  bool vital = false;               ///< without it this node is good for nothing: a new process may be
  /// Spawns all members. Called on the supervisor's thread; may throw, which counts as an end.
  std::function<std::vector<caf::actor>()> start;
  /// All members of the last life are gone (or about to be); aim relays at nobody.
  std::function<void()> stopped;
};

struct supervisor_config {
  runtime::directory_ptr directory;
  std::vector<child_group> groups; ///< in the order of start; ended in the opposite order
  restart_limits limits;
  std::chrono::milliseconds stuck_after{10'000};   ///< without a message handled, while some wait
  /// Actors without which no write is answered, and which never wait for anything: they are stuck sooner.
  std::vector<std::string> prompt;
  std::chrono::milliseconds prompt_stuck_after{2'000};
  std::chrono::milliseconds suspend_limit{60'000}; ///< a suspended actor goes on by itself after that
  msg::fatal_handler
      fatal; ///< a vital group failed for good. Supervisor's thread; null: the node stays as it is
  /// Called at every look and every change. May be null.
  std::function<void(const msg::actor_health&)> pulse;
  /// Another critical group failed for good, and there was time to hand the role over: the process is to end in order and be
  /// started again. May be null.
  std::function<void()> give_up;
  /// Changes how the consensus group starts the next time.
  std::function<void(const msg::restart_plan&)> plan_restart;
};

using again_atom = caf::atom_constant<caf::atom("again")>;
using look_atom = caf::atom_constant<caf::atom("look")>;
using due_atom = caf::atom_constant<caf::atom("due")>;
using give_up_atom = caf::atom_constant<caf::atom("giveup")>;
using supervisor_self = msg::node_actor::extend<caf::reacts_to<again_atom, std::uint64_t>,
                                                caf::reacts_to<look_atom>, caf::reacts_to<give_up_atom>,
                                                caf::reacts_to<due_atom, std::string, std::uint64_t>>;

class supervisor_impl final : public runtime::counting_actor<supervisor_self::base> {
public:
  supervisor_impl(caf::actor_config& cfg, runtime::card_ptr card, supervisor_config config);
  behavior_type make_behavior() override;
  caf::invoke_message_result consume(caf::mailbox_element& element) override;

protected:
  void abandon() override;

private:
  struct group_state {
    restart_policy policy;
    std::vector<caf::actor> actors; ///< null: gone
    bool stopping = false;          ///< members were asked to end; waiting for the last
    bool renewing = false;          ///< that was planned: no failure, and the next life begins at once
    bool failed = false;
  };

  /// What an actor had done when the supervisor last looked.
  struct progress {
    std::uint64_t id = 0;
    std::uint64_t messages = 0;
    std::chrono::milliseconds still{0}; ///< for so long it has not moved
    bool stuck = false;
  };

  void start_group(std::size_t at);
  void child_ended(const caf::down_msg& down);
  void group_gone(std::size_t at);
  void set_states(std::size_t at, runtime::life_state state);
  void give_verdict();
  void look_for_stuck();
  /// Gives the group of that actor a new life, which is what its settings have become (a join).
  void renew(const std::string& name, const caf::actor& actor);
  [[nodiscard]] std::string revive(const std::string& name);
  void log_last_messages(const std::string& name) const;
  void suspend(const std::string& name, runtime::actor_card& card);
  void end_suspension(const std::string& name, std::uint64_t number);
  [[nodiscard]] caf::actor child(const std::string& name) const;
  void end_next_group();
  [[nodiscard]] std::string control(msg::actor_command verb, const std::string& name);
  [[nodiscard]] static bool all_gone(const group_state& group);

  supervisor_config config_;
  std::vector<group_state> groups_;
  std::map<std::string, progress> seen_;
  std::map<std::string, std::uint64_t> suspensions_; ///< how many there were, by name
  bool ending_ = false;
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] msg::node_actor start_supervisor(caf::actor_system& system, runtime::card_ptr card,
                                               supervisor_config config);

} // namespace holdfast::node
