#include "actors/api/system/readiness.hpp"

#include "actors/api/forward/forward_rules.hpp"
#include "actors/runtime/clock.hpp"
#include "objects/access/identity.hpp"
#include "objects/model/model.hpp"
#include "store/system_secrets.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {

// The request that asks disproves a fault of the listener. A faulty `cluster` matters once its published routes are outdated.
bool serves_requests(const std::optional<msg::consensus_status>& status,
                     const msg::routing_view_ptr& routing) {
  if (!status)
    return false;
  auto faulty = status->own.faults.without({msg::part::listener});
  if (routing && (!routing->clustered || routing->active_id == status->active_id))
    faulty = faulty.without({msg::part::cluster});
  if (status->active_id == status->node_id) // no other member could take over, and passwords still work
    faulty = faulty.without({msg::part::clock});
  return msg::duty_table::remaining(faulty).has(msg::duty::serve_requests);
}

bool is_ready(const readiness_facts& facts) {
  if (serving::decide(facts.role, facts.phase, serving::need::local_data) != serving::decision::serve)
    return false;
  const auto& view = facts.view;
  if (!view || !facts.status || !serves_requests(facts.status, facts.routing) || view->count("users") == 0 ||
      !installed_model().has_builtins(*view))
    return false;
  // A standby has no leader. Its local reads are useful while it is in sync.
  if (facts.pair && facts.pair->role != msg::standby_role::active)
    return facts.pair->state == msg::sync_state::in_sync;
  if (serving::follows_in_pair(facts.role))
    return false;
  // A leader becomes active a moment after its election, and takes no writes before.
  const auto& status = *facts.status;
  if (status.leader_id.empty() || (status.leader_id == status.node_id && status.active_id.empty()))
    return false;
  // A restored node first creates a new secret for its tokens.
  return status.members.size() > 1 || view->get(secrets_prefix, msg::base_token_secret) != nullptr;
}

boost::asio::awaitable<bool> await_builtins(first_loop_services& shared, const net::http_head& head,
                                            const boost::asio::any_io_executor& loop) {
  if (!head.path.starts_with("/api/v3/") || head.path.starts_with("/api/v3/system/"))
    co_return true;
  const auto deadline = runtime::clock::now() + std::chrono::seconds(2);
  runtime::timer pause(loop);
  // Other nodes get their data from the active one, and must report their state before they have any.
  while (serving::takes_writes(shared.node.role())) {
    const auto read = co_await shared.store.read(msg::consistency::local);
    if (!read.view || installed_model().has_builtins(*read.view)) // the route reports a store that is down
      break;
    if (runtime::clock::now() >= deadline)
      co_return only_reads(head);
    pause.expires_after(std::chrono::milliseconds(10));
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  co_return true;
}

} // namespace holdfast::api
