// The way of a request loop to an actor of the core. A door is an actor without a mailbox. It gathers what the loop sends in one
// turn and hands it over in order when the turn ends, sender and request id untouched. So a turn costs one wake-up at most, and a
// single message none (lane::visit).
#pragma once

#include "actors/runtime/lane.hpp"

#include <boost/asio/io_context.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_control_block.hpp>

namespace holdfast::runtime {

/// Builds the untyped core. Use make_door.
[[nodiscard]] caf::strong_actor_ptr make_door_actor(boost::asio::io_context& loop, lane& core,
                                                    caf::strong_actor_ptr target);

/// A handle that stands for `target`, which runs in `core`. Only the thread of `loop` may send to it.
template <class Handle>
[[nodiscard]] Handle make_door(boost::asio::io_context& loop, lane& core, const Handle& target) {
  return caf::actor_cast<Handle>(make_door_actor(loop, core, caf::actor_cast<caf::strong_actor_ptr>(target)));
}

} // namespace holdfast::runtime
