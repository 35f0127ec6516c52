// This node is enrolled: as the first of its cluster, in place, or into an existing one (contract §8.3). Loop
// thread only.
#pragma once

#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "actors/cluster/enrolment/join.hpp"
#include "actors/cluster/enrolment/join_tickets.hpp"
#include "actors/cluster/entitlement_check.hpp"

namespace holdfast::cluster {

class enrolment : cluster_part {
public:
  enrolment(const cluster_tools& with, member_links& links, entitlement_check& entitlement,
            join_tickets& tickets, join& joins)
      : cluster_part(with), links_(links), entitlement_(entitlement), tickets_(tickets), joins_(joins) {}

  /// Waits for its turn, and after a join for the vote.
  answer_t enrol(msg::enrol_node call);
  /// For a command that has its turn. A join is pending afterwards. Advice names `force_option`.
  answer_t enrol_in_turn(msg::enrol_node call, std::string force_option);
  boost::asio::awaitable<enrolment_ground> ground();
  /// The MAC of the host that answers for the virtual address of `state` on its link; empty: nobody does.
  boost::asio::awaitable<std::string> owner_of(msg::ha_state state);
  /// Says who else has `address`, one of the virtual IPs of `state`; empty: nobody responds.
  boost::asio::awaitable<std::string> in_use(msg::ha_state state, std::string address);
  boost::asio::awaitable<std::string> script_defect(std::string path);

private:
  /// What the cluster says of this node; its own settings and log may be old.
  enum class membership : std::uint8_t { member, removed, unknown };

  answer_t enrol_anew(msg::enrol_node call, std::string force_option);
  boost::asio::awaitable<membership> ask_membership();
  /// For a member that no other one knows by what it shows. Nothing: it is none any more, and may be enrolled anew.
  boost::asio::awaitable<std::optional<msg::cluster_answer>> renew(msg::ha_state posted, std::string ticket);
  answer_t found(msg::ha_state posted, bool awaits_peers);
  [[nodiscard]] msg::ha_state founded_state(const msg::ha_state& posted,
                                            const std::vector<msg::trust_root>& earlier) const;
  answer_t write_founding(const msg::ha_state& next, raft::cluster_id cluster_id, bool awaits_peers);
  answer_t settle_founding(msg::ha_state next, raft::node_id self);
  /// Empty if this node may create a cluster with that state.
  boost::asio::awaitable<std::string> check_founder(const msg::ha_state& next, const msg::enrol_node& call,
                                                    const std::string& force_option);

  member_links& links_;
  entitlement_check& entitlement_;
  join_tickets& tickets_;
  join& joins_;
  std::string used_ticket_; ///< of the last enrolment that succeeded by one; secret, but spent
};

} // namespace holdfast::cluster
