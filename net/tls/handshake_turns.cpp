#include "net/tls/handshake_turns.hpp"

#include "util/work_meter.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <memory>

namespace holdfast::net {

asio::execution_context::id handshake_turns::id;

handshake_turns::handshake_turns(asio::execution_context& loop)
    : service(loop), loop_(static_cast<asio::io_context&>(loop)) {}

void handshake_turns::wait(lane which, io_handler next) {
  waiting_[static_cast<std::size_t>(which)].push_back(std::move(next));
  schedule();
}

// What waits may hold the last reference to a connection, whose end may look at its own socket.
void handshake_turns::shutdown() noexcept {
  const auto dropped = std::exchange(waiting_, {});
}

// The loop looks at its sockets between two handlers that are posted by one another.
void handshake_turns::schedule() {
  if (std::exchange(scheduled_, true))
    return;
  scheduled_at_ = msg::thread_cpu_time();
  asio::post(loop_, [this] { next(); });
}

// Handshakes get as much time as the loop has just spent on other work. With only one step per turn, each busy
// connection would get as much as all new ones together, and these would reach their deadline in the queue.
void handshake_turns::next() {
  constexpr std::chrono::nanoseconds longest_share = std::chrono::milliseconds(100);
  const auto any_waits = [this] { return !waiting_[0].empty() || !waiting_[1].empty(); };
  // Whatever becomes of one step, the others get their turns.
  const std::shared_ptr<void> reschedule(nullptr, [&](void*) {
    scheduled_ = false;
    if (any_waits())
      schedule();
  });
  const std::chrono::nanoseconds began = msg::thread_cpu_time();
  const auto end = began + std::min(began - scheduled_at_, longest_share);
  for (bool first = true; any_waits() && (first || msg::thread_cpu_time() < end); first = false) {
    if (waiting_[turn_].empty())
      turn_ = 1 - turn_;
    io_handler one = std::move(waiting_[turn_].front());
    waiting_[turn_].pop_front();
    turn_ = 1 - turn_;
    one({});
  }
}

} // namespace holdfast::net
