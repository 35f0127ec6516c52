// Runs a command of the active member from its plan: a pure function that chooses the next step from a view of the cluster.
// The runner relays, queues, waits and writes. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "messages/cluster_calls.hpp"

namespace holdfast::cluster {

using command_plan = std::function<command_step(const cluster_view&)>;

struct command {
  msg::member_request request; ///< what the active member is sent
  command_plan plan;
  /// See command_queue. Empty if the command needs no turn, because its preconditions protect all that it relies on.
  std::string activity{};
  command_kind kind = command_kind::settings;
  msg::consistency consistency = msg::consistency::local; ///< of the active member's view
  std::chrono::seconds relay_limit{30};
};

struct command_result {
  msg::cluster_answer answer;
  bool proceeds = false; ///< the plan returned step::proceed, and the caller makes the answer
  cluster_view view{};   ///< of the last step
  command_turn turn{};   ///< while it proceeds
  bool changed = false;  ///< by this node
};

class command_runner : cluster_part {
public:
  explicit command_runner(const cluster_tools& with) : cluster_part(with) {}

  boost::asio::awaitable<command_result> run(const command& what);
  /// A leader without a lease first waits briefly for one.
  boost::asio::awaitable<cluster_view> read(msg::consistency how = msg::consistency::local);

private:
  /// Nothing: plan again.
  using response_t = boost::asio::awaitable<std::optional<msg::cluster_answer>>;
  response_t commit(step::commit change, command_result& result, int& conflicts);
  response_t reconfigure(raft::membership_change change, command_result& result);
};

} // namespace holdfast::cluster
