// Carries out the actions of a plan on a cluster. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cgroup.hpp"
#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/timeline.hpp"

#include <random>

namespace holdfast::chaos {

/// Moves the clock of a member in a real run.
void set_clock(const member& one, milliseconds ahead);

class nemesis {
public:
  nemesis(cluster& on, std::uint64_t seed);

  /// Does the action. Returns what was done and to whom, and in `failure` why it could not be done.
  asio::awaitable<timeline_event> perform(action what);
  /// Ends every fault and starts every member.
  asio::awaitable<void> recover();
  /// Ends every fault of a smallest majority that can be active, and returns its members. If possible, it leaves out the member that
  /// was harmed last.
  std::vector<member*> heal_majority();

private:
  /// Ends the faults of its host, other than those of its clock and links.
  void mend(member& one);
  void correct_clock(member& one);
  asio::awaitable<std::vector<member*>> resolve(target who, milliseconds patience);
  /// Those that were removed, as far as they are meant.
  std::vector<member*> removed_ones(target who);
  asio::awaitable<std::string> act_on(const action& what, member& one);
  /// Takes the members at which it fails out of `affected`.
  asio::awaitable<std::string> act(const action& what, std::vector<member*> whom, std::vector<unsigned>& affected);
  asio::awaitable<std::string> stop(member& one);
  asio::awaitable<std::string> halt(member& one);
  asio::awaitable<std::string> hand_over(milliseconds patience);
  asio::awaitable<std::string> control_actor(const action& what, member& one);
  std::string act_on_process(const action& what, member& one);
  void unfreeze(member& one);

  cluster& cluster_;
  cgroups groups_;
  std::mt19937_64 dice_;
  const member* last_harmed_ = nullptr;
  bool corrects_clocks_ = false; ///< at the end; a scenario that sets them itself keeps them
};

} // namespace holdfast::chaos
