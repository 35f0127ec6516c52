// Reads what each member of the healed cluster holds, for the checkers. Loop thread only.
#pragma once

#include "tools/chaos/checks/judge.hpp"
#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

class final_state {
public:
  /// What does not happen in time is added to `troubles`. The references must outlive this object.
  final_state(cluster& of, const scenario& what, bool meant_to_break, std::vector<std::string>& troubles)
      : cluster_(of), what_(what), meant_to_break_(meant_to_break), troubles_(troubles) {}

  /// Asks the cluster who is a member, because an addition or a removal whose answer was lost may have happened.
  asio::awaitable<void> learn_members();
  /// Waits until the members are at the same index first.
  asio::awaitable<void> read(const run_record& record);
  /// The hash of the state follows the last write by seconds, and may have been written while the logs were compared. If so,
  /// this waits until all members have it, and returns true.
  asio::awaitable<bool> await_late_entry();

  [[nodiscard]] const std::vector<member_state>& members() const { return states_; }

private:
  /// True when all members are at the same index as in the last look.
  asio::awaitable<bool> at_rest(std::string& index);
  asio::awaitable<void> come_to_rest();
  asio::awaitable<void> read_hashes();
  asio::awaitable<void> read_back(member& one, std::string index);

  cluster& cluster_;
  const scenario& what_;
  bool meant_to_break_;
  std::vector<std::string>& troubles_;
  std::vector<member_state> states_;
  std::string rest_index_; ///< as at_rest() saw it last; empty: the members differed
};

} // namespace holdfast::chaos
