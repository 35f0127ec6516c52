#include "actors/runtime/clock.hpp"
#include "actors/standby/roles/role_state.hpp"
#include "util/ip_text.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace holdfast::standby {

using msg::standby_role;

/// Node and URL. No node: whoever answers there is the active one.
std::pair<std::string, std::string> role_keeper::whom_to_follow() const {
  const auto& s = *state_;
  if (!facts_.conflict.empty())
    return {};
  const auto heard = s.nodes->heard();
  const heard_epoch* best = nullptr;
  const auto rank = [](const heard_epoch& one) {
    return std::pair(one.role == standby_role::active, one.now);
  };
  const bool had_it = facts_.role.role == standby_role::yielded || facts_.role.role == standby_role::diverged;
  for (const auto& one : heard) {
    const bool later = !had_it || one.now > facts_.role.own;
    const bool source = one.role == standby_role::active || (one.role == standby_role::yielded && later);
    if (source && one.now >= facts_.role.own && (best == nullptr || rank(*best) < rank(one)))
      best = &one;
  }
  if (best != nullptr)
    return {best->node, s.nodes->url_of(best->node)};
  if (had_it && (facts_.role.complete || !s.nodes->empty()))
    return {};
  const auto own = config_.ha_state();
  if (!config_.options.join.empty())
    return {{}, config_.options.join};
  if (own->virt_addr.empty())
    return {};
  return {{}, net::https_url(net::without_prefix(own->virt_addr), config_.api_port)};
}

void role_keeper::follow() {
  const auto& s = *state_;
  if (!s.head_follows || s.detached)
    return;
  const auto own = config_.ha_state();
  auto orders = std::make_shared<msg::sink_orders>();
  std::tie(orders->expected_node, orders->active_url) = whom_to_follow();
  orders->own_node = own->consensus_id;
  orders->ha_id = own->ha_id;
  orders->purpose = own->observer ? msg::stream_purpose::observer : msg::stream_purpose::standby;
  orders->seen = facts_.role.seen;
  orders->own = facts_.role.own;
  orders->history = facts_.fence;
  orders->promotable = facts_.role.role == standby_role::passive && facts_.role.complete;
  // Repeated, since a new life of the sink knows nobody.
  caf::anon_send(config_.sink, msg::orders_atom::value, msg::sink_orders_ptr(std::move(orders)));
}

/// What the sink reached goes into this node's record: from then on it may be promoted, in the epoch of its source.
void role_keeper::note_copy() {
  auto& s = *state_;
  const auto& sink = facts_.sink;
  if (sink.state != msg::sync_state::connecting) {
    s.before_loss = sink.state;
    s.source_last = sink.source_last;
  }
  for (const auto& one : s.nodes->heard(sink.heard + config_.options.sync_wait)) {
    if (one.role == standby_role::active && one.index > facts_.synced)
      s.missed_until = runtime::clock::now();
  }
  const bool whole = sink.state == msg::sync_state::in_sync && sink.now.number != 0 && !sink.forked;
  const auto& own = facts_.role;
  const bool newer = own.role != standby_role::yielded || own.own < sink.now;
  if (!whole || !newer || own.role == standby_role::diverged || s.changing || s.writing)
    return;
  auto next = own;
  next.role = standby_role::passive;
  next.own = sink.now;
  next.complete = true;
  next.forced = false;
  next.begun = 0;
  next.seen = std::max(next.seen, next.own);
  if (next == own)
    return;
  s.writing = true;
  begin("role", [this, next]() -> work_t {
    const std::shared_ptr<void> leave(nullptr, [held = state_](void*) { held->writing = false; });
    co_await keep(next, "following");
  });
}

} // namespace holdfast::standby
