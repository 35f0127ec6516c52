#include "actors/cluster/cluster_actor.hpp"

#include "actors/runtime/tasks.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::cluster {

namespace {

constexpr auto look_interval = std::chrono::milliseconds(500);

bool concerns_cluster(const std::vector<msg::change>& batch) {
  return std::any_of(batch.begin(), batch.end(), [](const msg::change& change) {
    return change.prefix == msg::cluster_prefix || change.prefix == msg::cluster_secrets_prefix;
  });
}

} // namespace

cluster_impl::cluster_impl(caf::actor_config& cfg, runtime::card_ptr card, cluster_config config,
                           msg::supervising_links_actor links)
    : task_actor(cfg, card, config.executor), links_(std::move(links)) {
  config.executor = tasks()->executor();
  cluster_ = std::make_shared<cluster>(std::move(config));
}

cluster_impl::behavior_type cluster_impl::make_behavior() {
  cluster_->start();
  delayed_send(this, look_interval, caf::tick_atom::value);
  return {
      [this](msg::role_atom, const msg::role_info& role) { cluster_->on_role(role); },
      [this](msg::members_atom, const msg::members_ptr& members) {
        cluster_->on_members(members);
        watch_newcomers();
      },
      [this](msg::remote_down_atom, const msg::remote_down& down) { take_down(down); },
      [this](msg::changes_atom, const msg::changes_ptr& batch) {
        if (!batch || concerns_cluster(*batch))
          cluster_->poke();
      },
      [this](caf::tick_atom) {
        cluster_->poke();
        watch_newcomers();
        delayed_send(this, look_interval, caf::tick_atom::value);
      },
      [this](msg::call_atom, const msg::cluster_call_ptr& call) {
        return respond(cluster_, cluster_->answer(*call));
      },
      [this](msg::neighbor_atom, msg::neighbor_event event) { cluster_->on_neighbor(event); },
      [this](msg::license_atom, const msg::view_ptr& view) { return cluster_->license(*view); },
      [this](msg::trust_atom, const msg::pair_trust& trust) {
        return respond(cluster_, cluster_->keep_trust(trust.roots, trust.token));
      },
  };
}

msg::watch_order cluster_impl::watch_on(const std::string& member, msg::actor_life life) const {
  return {card()->name(), member, "replay", life};
}

void cluster_impl::watch_newcomers() {
  const auto wanted = cluster_->newcomers();
  std::erase_if(newcomers_, [&](const auto& row) {
    const bool over = std::find(wanted.begin(), wanted.end(), row.first) == wanted.end();
    if (over)
      send(links_, msg::unwatch_atom::value, watch_on(row.first, {}));
    return over;
  });
  for (const auto& id : wanted) {
    if (auto& one = newcomers_[id]; !std::exchange(one.watched, true))
      send(links_, msg::watch_atom::value, watch_on(id, one.life), caf::actor_cast<caf::actor>(this));
  }
}

/// A join gives `replay` a new life on purpose, and a newcomer that cannot be reached shows as such by itself.
void cluster_impl::take_down(const msg::remote_down& down) {
  const auto found = newcomers_.find(down.member);
  if (found == newcomers_.end())
    return;
  found->second = {down.next, false};
  const bool over = down.how == msg::down_how::ended || down.how == msg::down_how::failed;
  if (over && down.next.run == down.life.run && down.next != down.life && !down.reason.empty())
    cluster_->on_newcomer_down(down.member, down.reason);
}

void cluster_impl::abandon() {
  for (const auto& [id, one] : newcomers_)
    caf::anon_send(links_, msg::unwatch_atom::value, watch_on(id, {}));
  links_ = nullptr;
  std::exchange(cluster_, nullptr)->close();
}

msg::cluster_actor start_cluster(caf::actor_system& system, runtime::card_ptr card, cluster_config config,
                                 msg::supervising_links_actor links) {
  return system.spawn<cluster_impl>(std::move(card), std::move(config), std::move(links));
}

} // namespace holdfast::cluster
