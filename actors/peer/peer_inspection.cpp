// What `holdfast actors inspect` shows of this folder's actors.
#include "actors/peer/links_actor.hpp"
#include "actors/runtime/inspection/actor_state.hpp"

namespace holdfast::peer {

void links_impl::describe_state(runtime::actor_state& out) const {
  out.add("listener", "{}", network_ ? "open" : "none: this node is not in a cluster");
  for (const auto& row : rows()) {
    if (row.up) {
      out.add("link to " + row.peer, "{}, bulk {}, protocol {}, round trip {} us, loss {} %",
              name_of(row.quality.condition), row.bulk_up ? "up" : "down", row.protocol,
              row.quality.round_trip_us, row.quality.loss_percent);
    } else {
      out.add("link to " + row.peer, "down");
      out.waits_for(
          {"a connection", nullptr, {}, "to " + row.peer + (row.trouble.empty() ? "" : ": ") + row.trouble});
    }
  }
}

void peer_impl::describe_state(runtime::actor_state& out) const {
  if (!links_)
    return;
  const auto condition = [](const net::peer_link_ptr& link) {
    return !link ? "down" : link->congested() ? "congested" : "up";
  };
  out.add("log connection", "{}", condition(links_->raft.best()));
  out.add("bulk connection", "{}", condition(links_->bulk.best()));
}

} // namespace holdfast::peer
