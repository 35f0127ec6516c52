// standby: hands each message to standby.hpp and decides nothing itself. Restarts alone; roles are found on the disk, and
// streams come back by themselves.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"
#include "actors/standby/standby.hpp"

#include <memory>

namespace holdfast::standby {

class standby_impl final : public runtime::task_actor<msg::standby_actor::base> {
public:
  standby_impl(caf::actor_config& cfg, runtime::card_ptr card, standby_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override { work_->describe_state(out); }

  void abandon() override { std::exchange(work_, nullptr)->close(); }

private:
  msg::log_source_actor log_writer_;
  std::shared_ptr<standby> work_;
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] msg::standby_actor start_standby(caf::actor_system& system, runtime::card_ptr card,
                                               standby_config config);

} // namespace holdfast::standby
