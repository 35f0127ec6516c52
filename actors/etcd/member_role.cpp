#include "actors/etcd/member_role.hpp"

#include "etcd/timeline.hpp"

namespace holdfast::etcd {

void member_role::update() {
  if (const auto version = loops_.node_version.load(); std::exchange(node_version_, version) == version)
    return;
  const auto& node = parts_.node;
  const auto published = loops_.node.get();
  node.routing->set(published.routing);
  node.place->set(published.place);
  routing_ = node.routing->get() ? node.routing->get() : std::make_shared<const msg::routing_view>();
  const auto place = node.place->get();
  const auto own = node.role();
  paired_ = own == serving::role::pair_active || serving::follows_in_pair(own);
  active_ = serving::takes_writes(own) && routing_->active; // a node that votes alone is elected too
  member_id_ = stable_id(routing_->self_id);
  bool heard = !routing_->active_silent;
  if (active_) {
    active_id_ = routing_->self_id;
  } else if (paired_) {
    active_id_ = place->active_id;
    heard = std::ranges::any_of(place->others,
                                [this](const auto& one) { return one.id == active_id_ && one.reachable; });
  } else {
    active_id_ = routing_->active_id;
  }
  if (active_ || (heard && !active_id_.empty() && active_id_ != routing_->self_id))
    leaderless_since_.reset();
  else if (!leaderless_since_)
    leaderless_since_ = runtime::clock::now();
  changes.set(true);
}

std::string member_role::active_name() const {
  const auto found = std::ranges::find(routing_->known, active_id_, &msg::routed_member::consensus_id);
  return found == routing_->known.end() ? active_id_ : found->name;
}

bool member_role::has_lost_leader() const {
  return leaderless_since_ && runtime::clock::now() - *leaderless_since_ >= std::chrono::seconds(2);
}

void member_role::require_service() const {
  if (parts_.node.role() == serving::role::removed)
    throw status(code::unavailable, "this node has been removed from its cluster: use another endpoint");
  if (parts_.node.role() == serving::role::forming)
    throw status(code::unavailable, serving::forming_reason(*parts_.node.routing->get()));
  if (const auto how = parts_.node.decide(serving::need::local_data); how != serving::decision::serve)
    throw status(code::unavailable, how == serving::decision::wait
                                        ? std::string(serving::starting_reason)
                                        : "this standby has no copy of the data yet: use another endpoint");
}

} // namespace holdfast::etcd
