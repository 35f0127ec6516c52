// This node stops being a member: it leaves a cluster that goes on, or ends one of which it is the last. Either may be asked again
// after a crash, and goes on where it was. Loop thread only.
// Requirements: C-18.
#pragma once

#include "actors/cluster/format_gate.hpp"
#include "actors/cluster/hand_over.hpp"
#include "actors/cluster/removal.hpp"

namespace holdfast::cluster {

class departure : cluster_part {
public:
  departure(const cluster_tools& with, hand_over& role, removal& removes, format_gate& gate)
      : cluster_part(with), role_(role), removes_(removes), gate_(gate) {}

  /// Hands the active role over if this node has it, and has itself removed. It keeps its data and serves nothing then.
  answer_t leave(msg::leave_cluster call);
  /// See dissolution.hpp; upkeep lets ha-state.json follow.
  answer_t dissolve(msg::dissolve_cluster call);

private:
  boost::asio::awaitable<msg::write_result> write_dissolution(std::string principal);

  hand_over& role_;
  removal& removes_;
  format_gate& gate_;
};

} // namespace holdfast::cluster
