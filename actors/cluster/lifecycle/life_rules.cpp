#include "actors/cluster/lifecycle/life_rules.hpp"

#include <algorithm>
#include <array>

namespace holdfast::cluster {

namespace {

template <class... Calls>
bool is_call_among(const msg::cluster_call& call) {
  return (std::holds_alternative<Calls>(call) || ...);
}

/// The calls that take a node out of its cluster, or into another one.
constexpr std::array leaving_calls{msg::leave_cluster::name,     msg::dissolve_cluster::name,
                                   msg::init_cluster::name,      msg::join_cluster::name,
                                   msg::get_join_progress::name, msg::enrol_node::name};

/// Their responses reach other nodes, for which advice about this one would be misleading.
constexpr std::array calls_of_nodes{msg::member_call::name, msg::exchange_trust::name,
                                    msg::prove_cluster::name, msg::admit_node::name,
                                    msg::redeem_ticket::name};

} // namespace

bool runs_when_removed(const msg::cluster_call& call) {
  if (const auto* enrol = std::get_if<msg::enrol_node>(&call))
    return enrol->state.consensus_enabled; // otherwise it would create a cluster from the former one's data
  return is_call_among<msg::join_cluster, msg::get_join_progress, msg::leave_cluster, msg::restart_node,
                       msg::is_fail_over_safe, msg::member_call, msg::exchange_trust, msg::prove_cluster,
                       msg::admit_node, msg::redeem_ticket, msg::redeem_join_token, msg::query_peer>(call);
}

std::string removed_refusal(const std::string& node, const std::string& cluster_name) {
  return node + " was removed from the cluster " + cluster_name +
         ": run this command on a member. To use this node in a cluster again, run holdfast ha join TOKEN "
         "--yes; to make it a fresh node, stop its daemon and run holdfast ha reset";
}

std::string advice_without_leader(life_state state, std::string_view call) {
  if (state == life_state::joining && std::ranges::count(calls_of_nodes, call) == 0)
    return "This node has not finished joining and reaches no leader. If that cluster is permanently gone, "
           "stop this daemon and run holdfast ha reset";
  if (state == life_state::member && std::ranges::count(leaving_calls, call) > 0)
    return "This node reaches no leader. If the other members are permanently gone, stop this daemon; then "
           "holdfast ha recover continues the cluster with this node's data, or holdfast ha reset makes it a "
           "fresh node";
  return {};
}

} // namespace holdfast::cluster
