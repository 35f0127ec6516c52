#include "actors/serving/node_status.hpp"

namespace holdfast::serving {

namespace {

/// A request that arrives disproves a fault of the listener. A faulty `cluster` matters once its published routes are outdated.
bool can_serve_requests(const msg::consensus_status& status, const msg::routing_view* routing) {
  auto faulty = status.own.faults.without({msg::part::listener});
  if (routing != nullptr && (!routing->clustered || routing->active_id == status.active_id ||
                             routing->active_raft == status.active_id))
    faulty = faulty.without({msg::part::cluster});
  if (status.holds_activation()) // no other member could take over, and passwords still work
    faulty = faulty.without({msg::part::clock});
  return msg::duty_table::remaining(faulty).has(msg::duty::serve_requests);
}

msg::replication replication_of(const msg::consensus_status& status, role own) {
  if (status.leader_id.empty() || own == role::forming)
    return msg::replication::connecting;
  const bool settled = status.raft_role == raft::role::follower || status.raft_role == raft::role::leader;
  return settled && status.applied_index + in_sync_lag >= status.commit_index ? msg::replication::in_sync
                                                                              : msg::replication::syncing;
}

} // namespace

msg::node_status derive_status(const status_facts& facts) {
  msg::node_status out{.role = serving_role(facts.routing, facts.place, facts.bar),
                       .phase = facts.phase,
                       .awaits_enrolment = facts.awaits_enrolment};
  if (facts.consensus == nullptr)
    return out;
  const auto& status = *facts.consensus;
  out.raft_role = status.raft_role;
  out.serves_requests = can_serve_requests(status, facts.routing);
  out.log = replication_of(status, out.role);
  // Every node outside a cluster leads its own log, whether or not it may serve.
  const bool may_be_active = takes_writes(out.role) || out.role == role::passive;
  if (may_be_active || !status.holds_activation())
    out.active_id = status.active_id;
  if (!may_be_active || !status.holds_activation())
    return out;
  out.level = !out.serves_requests || !takes_writes(out.role) ? msg::activity::holds_role
              : facts.awaits_enrolment                        ? msg::activity::accepts_writes
                                                              : msg::activity::serves_clients;
  return out;
}

} // namespace holdfast::serving
