// The actor `cluster`: brings the messages of other actors to the object cluster, which it owns. On the leader it watches
// the actor `replay` of each newcomer, until that one has its vote.
#pragma once

#include "actors/cluster/cluster.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"
#include "messages/supervision.hpp"

#include <map>
#include <memory>
#include <string>

namespace holdfast::cluster {

using cluster_self = msg::cluster_actor::extend<caf::reacts_to<msg::remote_down_atom, msg::remote_down>>;

class cluster_impl final : public runtime::task_actor<cluster_self::base> {
public:
  cluster_impl(caf::actor_config& cfg, runtime::card_ptr card, cluster_config config,
               msg::supervising_links_actor links);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override { cluster_->describe_state(out); }

  void abandon() override;

private:
  struct newcomer {
    msg::actor_life life;
    bool watched = false; ///< else it is watched again at the next tick
  };

  void watch_newcomers();
  void take_down(const msg::remote_down& down);
  [[nodiscard]] msg::watch_order watch_on(const std::string& member, msg::actor_life life) const;

  std::shared_ptr<cluster> cluster_;
  msg::supervising_links_actor links_;        ///< a relay
  std::map<std::string, newcomer> newcomers_; ///< by raft id
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] msg::cluster_actor start_cluster(caf::actor_system& system, runtime::card_ptr card,
                                               cluster_config config, msg::supervising_links_actor links);

} // namespace holdfast::cluster
