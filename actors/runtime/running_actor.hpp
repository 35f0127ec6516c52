// Which actor the calling thread is running, for crash reports. A signal handler may read it on the same thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

namespace holdfast::runtime {

class actor_card;

/// A stack, because the request loop runs jobs of the core inline.
class running_actors {
public:
  void enter(const actor_card* card) {
    if (depth_ == cards_.size())
      return;
    cards_[depth_] = card;
    std::atomic_signal_fence(std::memory_order_release);
    ++depth_;
  }

  /// Does nothing if the actor is not running here. Must also be called when it exits, because an exception skips the end of its step.
  void leave(const actor_card* card) {
    for (auto level = depth_; level > 0; --level) {
      if (cards_[level - 1] == card) {
        depth_ = level - 1;
        return;
      }
    }
  }

  /// Null between steps.
  [[nodiscard]] const actor_card* current() const { return depth_ == 0 ? nullptr : cards_[depth_ - 1]; }

  [[nodiscard]] bool ever_ran() const { return cards_.front() != nullptr; }

private:
  std::array<const actor_card*, 8> cards_{};
  std::size_t depth_ = 0;
};

inline constinit thread_local running_actors this_thread_actors;

} // namespace holdfast::runtime
