// Lets a burst wait for a memory budget instead of failing. Event loop only.
#pragma once

#include "actors/runtime/inspection/waits.hpp"
#include "actors/runtime/tasks.hpp"
#include "net/http/byte_budget.hpp"

#include <algorithm>

namespace holdfast::serving {

/// How long a large request waits for earlier ones before it is read anyway, because their clients may have stalled.
inline constexpr std::chrono::seconds body_patience{5};

/// Resizes `share`. False if there was no room within `patience`. It polls, because shares are released in destructors,
/// also after the waiting actor has ended. The limit for each user keeps one from crowding out the others.
inline boost::asio::awaitable<bool> wait_for_room(net::byte_budget::share& share, std::size_t bytes,
                                                  std::chrono::milliseconds patience) {
  using namespace std::chrono_literals;
  const auto deadline = runtime::clock::now() + patience;
  for (auto pause = 4ms; !share.resize(bytes); pause = std::min(2 * pause, 32ms)) {
    if (runtime::clock::now() >= deadline)
      co_return false;
    runtime::note_wait("memory that other requests hold", true);
    co_await runtime::sleep_for(pause);
  }
  co_return true;
}

} // namespace holdfast::serving
