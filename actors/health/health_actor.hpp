// health: drives the monitor while no client does, so that findings reach the journal and the history has no gaps.
#pragma once

#include "actors/health/health_monitor.hpp"
#include "messages/console_actor.hpp"

namespace holdfast::node {

/// Starts it on `loop`. The daemon waits for the release of `life` before it exits.
[[nodiscard]] msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card,
                                             const boost::asio::any_io_executor& loop,
                                             std::shared_ptr<health_monitor> monitor,
                                             std::shared_ptr<void> life);

} // namespace holdfast::node
