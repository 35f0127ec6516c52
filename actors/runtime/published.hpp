// A value that one thread sets and others read. T is cheap to copy, such as a shared_ptr to something that never changes.
#pragma once

#include <mutex>
#include <utility>

namespace holdfast::runtime {

template <class T>
class published {
public:
  [[nodiscard]] T get() const {
    const std::lock_guard held(mutex_);
    return value_;
  }
  /// The value before ends outside the lock.
  void set(T next) {
    const std::lock_guard held(mutex_);
    std::swap(value_, next);
  }

private:
  mutable std::mutex mutex_;
  T value_{};
};

} // namespace holdfast::runtime
