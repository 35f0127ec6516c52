// Both ends of a join ticket: a one-time pass for one node, so that no secret of the cluster goes through the
// operator's hands. Loop thread only.
#pragma once

#include "actors/cluster/commands/command_runner.hpp"

namespace holdfast::cluster {

/// Keys of the join tickets nobody may use any more. O(tickets).
[[nodiscard]] std::vector<std::string> find_expired_tickets(const msg::object_view& view,
                                                            std::uint64_t now_ms);

/// Copies the settings of the cluster.
void adopt_introduction(const msg::introduction& from, msg::ha_state& posted);

class join_tickets : cluster_part {
public:
  join_tickets(const cluster_tools& with, command_runner& runner) : cluster_part(with), runner_(runner) {}

  answer_t make(msg::make_ticket call);
  answer_t redeem(msg::redeem_ticket call);
  /// The cluster's settings with their secrets: what a ticket is exchanged for.
  answer_t introduction();
  /// False after some seconds: what a newcomer would be given now opens nothing yet.
  boost::asio::awaitable<bool> trust_is_settled(bool for_ticket = false);
  [[nodiscard]] std::string mark_of_trust() const;
  /// The newcomer's half: fills the global part of what was posted to it. Empty, or why it cannot.
  boost::asio::awaitable<std::string> use(const msg::join_ticket& ticket, msg::ha_state& posted);

private:
  command_runner& runner_;
};

} // namespace holdfast::cluster
