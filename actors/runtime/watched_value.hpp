// A value that one part of the process sets and others read or wait for, on the event loop. A new value is
// seen at once: unlike a message, it cannot be overtaken by an answer that was sent later. Loop thread only.
#pragma once

#include "actors/runtime/clock.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <unordered_set>
#include <utility>

namespace holdfast::runtime {

template <class T>
class watched_value {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit watched_value(T first = {}) : value_(std::move(first)) {}

  [[nodiscard]] const T& get() const { return value_; }
  /// Grows by one with every set().
  [[nodiscard]] std::uint64_t version() const { return version_; }

  /// Wakes everybody who waits.
  void set(T next) {
    value_ = std::move(next);
    ++version_;
    wake();
  }
  /// Wakes everybody who waits, without a new value, for instance because the waiting coroutines are to end.
  void wake() {
    for (auto* alarm : std::exchange(waiting_, {}))
      alarm->cancel();
  }

  /// Returns when the version is another than `seen`, at `until`, or on wake(), whatever is first. The value
  /// outlives the wait: hold it by shared_ptr.
  boost::asio::awaitable<void> changed(std::uint64_t seen, time_point until) {
    if (version_ != seen)
      co_return;
    runtime::timer alarm(co_await boost::asio::this_coro::executor, until);
    waiting_.insert(&alarm);
    // However this coroutine ends, nobody wakes a timer that is gone.
    const std::shared_ptr<void> leave(nullptr, [this, &alarm](void*) { waiting_.erase(&alarm); });
    boost::system::error_code woken;
    co_await alarm.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
  }

private:
  T value_;
  std::uint64_t version_ = 0;
  std::unordered_set<runtime::timer*> waiting_;
};

} // namespace holdfast::runtime
