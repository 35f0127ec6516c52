#include "actors/rotation/rotation_actor.hpp"

#include "actors/runtime/tasks.hpp"

#include <utility>

namespace holdfast::rotation {

namespace {

constexpr auto rotation_look_interval = std::chrono::milliseconds(500);

boost::asio::awaitable<msg::trust_status_ptr> shared_status(boost::asio::awaitable<msg::trust_status> work) {
  auto status = co_await std::move(work);
  co_return std::make_shared<const msg::trust_status>(std::move(status));
}

} // namespace

rotation_impl::rotation_impl(caf::actor_config& cfg, runtime::card_ptr card, rotation_config config)
    : task_actor(cfg, card, config.executor) {
  config.executor = tasks()->executor();
  work_ = std::make_shared<root_rotation>(std::move(config));
}

rotation_impl::behavior_type rotation_impl::make_behavior() {
  delayed_send(this, rotation_look_interval, caf::tick_atom::value);
  return {
      [this](caf::tick_atom) {
        work_->poke();
        delayed_send(this, rotation_look_interval, caf::tick_atom::value);
      },
      [this](msg::status_atom) { return respond(work_, shared_status(work_->status())); },
      [this](msg::rotate_atom, const msg::rotation_order_ptr& order) {
        return respond(work_, shared_status(work_->rotate(*order)));
      },
  };
}

} // namespace holdfast::rotation
