#include "actors/health/health_actor.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"

namespace holdfast::node {

namespace {

constexpr auto health_beat = std::chrono::milliseconds(250);

class health_impl final : public runtime::task_actor<msg::health_actor::base> {
public:
  health_impl(caf::actor_config& cfg, runtime::card_ptr card, const boost::asio::any_io_executor& loop,
              std::shared_ptr<health_monitor> monitor, std::shared_ptr<void> life)
      : task_actor(cfg, card, loop), monitor_(std::move(monitor)), life_(std::move(life)) {}

  behavior_type make_behavior() override {
    delayed_send(this, health_beat, caf::tick_atom::value);
    return {
        [this](caf::tick_atom) {
          runtime::spawn(tasks()->executor(), "health.sample",
                         [monitor = monitor_, life = life_] { return monitor->tick(); });
          delayed_send(this, health_beat, caf::tick_atom::value);
        },
    };
  }

protected:
  void describe_state(runtime::actor_state& out) const override { monitor_->describe_state(out); }

  void abandon() override {
    monitor_.reset();
    life_.reset();
  }

private:
  std::shared_ptr<health_monitor> monitor_;
  std::shared_ptr<void> life_;
};

} // namespace

msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card,
                               const boost::asio::any_io_executor& loop,
                               std::shared_ptr<health_monitor> monitor, std::shared_ptr<void> life) {
  return system.spawn<health_impl>(std::move(card), loop, std::move(monitor), std::move(life));
}

} // namespace holdfast::node
