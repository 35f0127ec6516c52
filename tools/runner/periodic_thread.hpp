// The runner gives each blocking job its own thread, so that a slow one cannot delay the renewal of a lock.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace holdfast::cli {

/// Calls `step`, which must not throw and returns the pause before the next call. Destroying the thread waits for a running step.
[[nodiscard]] inline std::jthread periodic_thread(std::function<std::chrono::nanoseconds()> step) {
  return std::jthread([step = std::move(step)](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any sleep;
    while (!stop.stop_requested())
      sleep.wait_for(lock, stop, step(), [] { return false; });
  });
}

/// A value that several threads use.
template <class T>
class synchronized_value {
public:
  [[nodiscard]] T get() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }
  void update(const auto& change) {
    const std::lock_guard lock(mutex_);
    change(value_);
  }
  void set(T next) {
    update([&next](T& current) { current = std::move(next); });
  }

private:
  mutable std::mutex mutex_;
  T value_{};
};

} // namespace holdfast::cli
