#include "actors/health/health_actor.hpp"

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/tasks.hpp"

namespace holdfast::node {

namespace {

constexpr auto health_beat = std::chrono::milliseconds(250);

class health_impl final : public runtime::counting_actor<msg::health_actor::base> {
public:
  health_impl(caf::actor_config& cfg, runtime::card_ptr card, boost::asio::any_io_executor executor,
              std::shared_ptr<health_monitor> monitor, std::shared_ptr<void> life)
      : counting_actor(cfg, std::move(card)), executor_(std::move(executor)), monitor_(std::move(monitor)),
        life_(std::move(life)) {}

  behavior_type make_behavior() override {
    delayed_send(this, health_beat, caf::tick_atom::value);
    return {
        [this](msg::query_atom, const msg::health_query& query) {
          auto promise = make_response_promise<caf::typed_response_promise<msg::health_answer_ptr>>();
          const auto work = [monitor = monitor_, query]() -> boost::asio::awaitable<msg::health_answer> {
            co_return co_await monitor->answer(query);
          };
          runtime::spawn(
              executor_, work,
              [promise, life = life_](const std::exception_ptr&, msg::health_answer answer) mutable {
                promise.deliver(
                    msg::health_answer_ptr(std::make_shared<const msg::health_answer>(std::move(answer))));
              });
          return promise;
        },
        [this](caf::tick_atom) {
          const auto work = [monitor = monitor_]() -> boost::asio::awaitable<void> {
            co_await monitor->tick();
          };
          runtime::spawn(executor_, work, [life = life_](const std::exception_ptr&) {});
          delayed_send(this, health_beat, caf::tick_atom::value);
        },
    };
  }

protected:
  void abandon() override {
    monitor_.reset();
    life_.reset();
  }

private:
  boost::asio::any_io_executor executor_;
  std::shared_ptr<health_monitor> monitor_;
  std::shared_ptr<void> life_;
};

} // namespace

msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card,
                               boost::asio::any_io_executor executor, std::shared_ptr<health_monitor> monitor,
                               std::shared_ptr<void> life) {
  return system.spawn<health_impl>(std::move(card), std::move(executor), std::move(monitor), std::move(life));
}

} // namespace holdfast::node
