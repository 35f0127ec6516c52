#include "actors/api/system/readiness.hpp"

#include "actors/api/forward/forward_rules.hpp"
#include "actors/runtime/clock.hpp"
#include "objects/access/identity.hpp"
#include "objects/model/model.hpp"
#include "store/system_secrets.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {

bool is_ready(const msg::node_status& node, const std::optional<msg::consensus_status>& consensus,
              const msg::object_view* view, const msg::standby_status* pair) {
  if (serving::decide(node.role, node.phase, serving::need::local_data) != serving::decision::serve)
    return false;
  if (view == nullptr || !consensus || !node.serves_requests || view->count("users") == 0 ||
      !installed_model().has_builtins(*view))
    return false;
  // A standby has no leader. Its local reads are useful while it is in sync.
  if (pair != nullptr && pair->role != msg::standby_role::active)
    return pair->state == msg::sync_state::in_sync;
  if (serving::follows_in_pair(node.role))
    return false;
  // A leader becomes active a moment after its election, and takes no writes before.
  if (node.log == msg::replication::connecting || (consensus->leads() && !node.holds_role()))
    return false;
  // A restored node first creates a new secret for its tokens.
  return consensus->members.size() > 1 || view->get(secrets_prefix, msg::base_token_secret) != nullptr;
}

bool is_replicating(const msg::consensus_status& consensus) {
  const bool stopped =
      !consensus.leads() && consensus.own.low_space && consensus.own.faults.has(msg::part::log_disk);
  return !consensus.catching_up && !stopped;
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
