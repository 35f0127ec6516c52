// transfer: the content of files on this member, and its copies on others. The actor hands each message to file_service
// and decides nothing itself. Restarts alone; what was under way is found on the disk.
#pragma once

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"
#include "actors/transfer/file_service.hpp"

#include <memory>
#include <utility>

namespace holdfast::transfer {

class transfer_impl final : public runtime::task_actor<msg::following_files_actor::base> {
public:
  transfer_impl(caf::actor_config& cfg, runtime::card_ptr card, transfer_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override { current()->describe_state(out); }

  /// Lets go of the work too: who still refers to this actor must not keep the disk from its next life, nor the process
  /// from its end.
  void abandon() override { std::exchange(work_, nullptr)->close(); }

private:
  [[nodiscard]] const std::shared_ptr<transfer>& current() const { return work_->current(); }

  std::shared_ptr<file_service> work_;
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] msg::following_files_actor start_transfer(caf::actor_system& system, runtime::card_ptr card,
                                                        transfer_config config);

} // namespace holdfast::transfer
