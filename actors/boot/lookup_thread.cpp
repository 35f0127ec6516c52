#include "actors/boot/lookup_thread.hpp"

namespace holdfast::api {

void lookup_thread::enqueue(const std::string& address, std::function<void()> job) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(address, std::move(job));
  }
  boost::asio::post(thread_, [this] {
    std::unique_lock lock(mutex_);
    const auto next = jobs_.pop();
    lock.unlock();
    next();
  });
}

runtime::task lookup_thread::run(const std::string& address, const std::function<void()>& work) {
  const auto start = [this, &address, &work](auto handler) {
    enqueue(address, [&work, waiting = std::make_shared<decltype(handler)>(std::move(handler))] {
      std::exception_ptr thrown;
      try {
        work();
      } catch (...) {
        thrown = std::current_exception();
      }
      const auto caller = boost::asio::get_associated_executor(*waiting);
      boost::asio::post(
          caller, [resume = std::move(*waiting), error = std::move(thrown)]() mutable { resume(error); });
    });
  };
  return boost::asio::async_initiate<const boost::asio::use_awaitable_t<>, void(std::exception_ptr)>(
      start, boost::asio::use_awaitable);
}

} // namespace holdfast::api
