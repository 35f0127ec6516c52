// health: gives the monitor its beat, and passes questions on to it.
#pragma once

#include "actors/health/health_monitor.hpp"
#include "messages/console_actor.hpp"

#include <boost/asio/any_io_executor.hpp>

namespace holdfast::node {

/// Starts it on the event loop, whose executor that is. `life` is held while work of the monitor is under way. Any thread.
[[nodiscard]] msg::health_actor start_health(caf::actor_system& system, runtime::card_ptr card,
                                             boost::asio::any_io_executor executor,
                                             std::shared_ptr<health_monitor> monitor,
                                             std::shared_ptr<void> life);

} // namespace holdfast::node
