// rotation: keeps the cluster's trust fresh. It decides nothing itself: rotation_plan.hpp does,
// root_rotation.hpp carries it out. Restarts alone; what was under way is found in the records.
#pragma once

#include "actors/rotation/root_rotation.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"

#include <memory>

namespace holdfast::rotation {

class rotation_impl final : public runtime::task_actor<msg::rotation_actor::base> {
public:
  rotation_impl(caf::actor_config& cfg, runtime::card_ptr card, rotation_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override { work_->describe_state(out); }

  void abandon() override { work_->close(); }

private:
  std::shared_ptr<root_rotation> work_;
};

} // namespace holdfast::rotation
