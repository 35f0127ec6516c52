// health: gives the monitor its beat, and passes questions on to it.
#pragma once

#include "actors/health/health_monitor.hpp"
#include "messages/console_actor.hpp"

namespace holdfast::node {

/// Starts it on the event loop.
[[nodiscard]] msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card,
                                             monitor_config config);

} // namespace holdfast::node
