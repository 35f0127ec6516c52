// api: the actor that owns one life of the API (architecture §2). It makes the instance when it starts, feeds it
// the applied changes, and takes it away when it ends, however it ends: open connections then get 503 until
// the supervisor has started the next one.
#pragma once

#include "actors/api/api_listener.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"
#include "messages/actors.hpp"
#include "messages/console_actor.hpp"
#include "messages/login.hpp"
#include "messages/notice.hpp"

#include <functional>
#include <memory>

namespace holdfast::api {

using marker_atom = caf::atom_constant<caf::atom("marker")>; ///< see read_rounds

using api_handle =
    msg::notice_sink_actor::extend<caf::reacts_to<msg::changes_atom, msg::changes_ptr>, caf::reacts_to<marker_atom>>::
        extend_with<msg::api_reporter_actor, msg::login_actor>;

/// What every life of the actor starts with. Borrowed and shared things outlive the actor.
struct api_config {
  std::shared_ptr<api_listener> listener;
  msg::replay_actor replay; ///< a handle that outlives restarts: the change feed is subscribed to here
  /// Fresh clients for a fresh instance. The node client keeps the certificate of the process, so it may be shared.
  std::function<instance_parts()> make_parts;
};

class api_impl final : public runtime::task_actor<api_handle::base> {
public:
  api_impl(caf::actor_config& cfg, runtime::card_ptr card, api_config config);
  behavior_type make_behavior() override;

protected:
  void describe_state(runtime::actor_state& out) const override { instance_->describe_state(out); }

  void abandon() override;

private:
  api_config config_;
  std::shared_ptr<api_instance> instance_;
};

/// Starts it on the event loop. Any thread.
[[nodiscard]] api_handle start_api(caf::actor_system& system, runtime::card_ptr card, api_config config);

} // namespace holdfast::api
