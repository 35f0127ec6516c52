// Slows bulk writes to the pace of event subscribers, whose streams would otherwise overflow. First event loop.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/runtime/tasks.hpp"

namespace holdfast::api {

/// Waits at most a second, so that a stalled subscriber is disconnected after a few batches and delays no further ones.
inline runtime::task wait_for_subscribers(const first_loop_services& shared) {
  const auto relieved = [&shared] { return !shared.events_congested(); };
  co_await runtime::wait_until(relieved, std::chrono::seconds(1));
}

} // namespace holdfast::api
