// One thread on which client addresses take turns. Unlike a work_pool, it takes its next piece of work without the loop.
#pragma once

#include "actors/runtime/tasks.hpp"
#include "actors/serving/round_robin.hpp"

#include <mutex>

namespace holdfast::api {

class lookup_thread {
public:
  /// Throws what `work` throws. Cancellation takes effect after it has ended, so it may refer to the caller's variables.
  runtime::task run(const std::string& address, const std::function<void()>& work);

private:
  void enqueue(const std::string& address, std::function<void()> job);

  std::mutex mutex_; ///< of jobs_
  serving::round_robin<std::function<void()>> jobs_;
  boost::asio::thread_pool thread_{1};
};

} // namespace holdfast::api
