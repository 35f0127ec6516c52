// Signals on their way from the event loop to the main thread, which may block on files.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

namespace holdfast::daemon {

/// No signal: this process hands over and ends, for a service manager to start it again.
inline constexpr int start_again = -1;
/// The same because an operator asked for it.
inline constexpr int restart_asked = -2;
/// No signal: the service manager is to be told that the node is ready, which may block.
inline constexpr int logins_work = -3;
/// No signal: the node's certificate or the files for local clients are out of date.
inline constexpr int access_changed = -4;

class signal_inbox {
public:
  /// Any thread.
  void put(int number) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(number);
    arrived_.notify_one();
  }
  /// The next one, in order; blocks until there is one.
  [[nodiscard]] int take() {
    std::unique_lock lock(mutex_);
    arrived_.wait(lock, [this] { return !waiting_.empty(); });
    const int number = waiting_.front();
    waiting_.pop_front();
    return number;
  }

private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<int> waiting_;
};

} // namespace holdfast::daemon
