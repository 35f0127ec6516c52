#include "actors/health/health_actor.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/task_actor.hpp"

namespace holdfast::node {

namespace {

constexpr auto health_beat = std::chrono::milliseconds(250);

class health_impl final : public runtime::task_actor<msg::health_actor::base> {
public:
  health_impl(caf::actor_config& cfg, runtime::card_ptr card, monitor_config config)
      : task_actor(cfg, card, config.executor),
        monitor_(std::make_shared<health_monitor>(std::move(config))) {}

  behavior_type make_behavior() override {
    delayed_send(this, health_beat, caf::tick_atom::value);
    return {
        [this](msg::query_atom, const msg::health_query& query) {
          return respond(monitor_, monitor_->answer(query));
        },
        [this](caf::tick_atom) {
          runtime::spawn(tasks()->executor(), "health.sample",
                         [monitor = monitor_] { return monitor->tick(); });
          delayed_send(this, health_beat, caf::tick_atom::value);
        },
    };
  }

protected:
  void abandon() override {
    monitor_.reset();
    
  }

private:
  std::shared_ptr<health_monitor> monitor_;
};

} // namespace

msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card, monitor_config config) {
  return system.spawn<health_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::node
