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

cluster_impl::cluster_impl(caf::actor_config& cfg, runtime::card_ptr card,
                           boost::asio::any_io_executor executor, std::shared_ptr<cluster> owner,
                           msg::supervising_links_actor links)
    : counting_actor(cfg, std::move(card)), executor_(std::move(executor)), cluster_(std::move(owner)),
      links_(std::move(links)) {}

cluster_impl::behavior_type cluster_impl::make_behavior() {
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
        auto promise = make_response_promise<caf::typed_response_promise<msg::cluster_answer_ptr>>();
        auto work = [owner = cluster_, call]() -> boost::asio::awaitable<msg::cluster_answer> {
          co_return co_await owner->answer(*call);
        };
        runtime::spawn(executor_, std::move(work),
                       [promise](const std::exception_ptr&, msg::cluster_answer answer) mutable {
                         promise.deliver(msg::cluster_answer_ptr(
                             std::make_shared<const msg::cluster_answer>(std::move(answer))));
                       });
        return promise;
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
  cluster_.reset();
}

msg::cluster_actor start_cluster(caf::actor_system& system, runtime::card_ptr card,
                                 boost::asio::any_io_executor executor, std::shared_ptr<cluster> owner,
                                 msg::supervising_links_actor links) {
  return system.spawn<cluster_impl>(std::move(card), std::move(executor), std::move(owner), std::move(links));
}

} // namespace holdfast::cluster
