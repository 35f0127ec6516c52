// Threads for all that files cost the disk and the processor: reading, writing, hashing. The event loop does none of it.
// Two threads do bulk work; one is kept for what somebody waits for, so that a look-up never stands behind a copy. Two
// more wait for the disk behind copies and at their end, so that the next bytes are written and hashed meanwhile.
#pragma once

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

namespace holdfast::transfer {

enum class work_lane : std::uint8_t { urgent, bulk, syncing };

/// Any thread. Destroying it waits for the work under way; work that has not begun is dropped, and whoever waits for it
/// is destroyed with the loop.
class file_worker {
public:
  file_worker() = default;
  ~file_worker();
  file_worker(const file_worker&) = delete;
  file_worker& operator=(const file_worker&) = delete;

  /// Runs `work` on a thread of that lane and comes back to the caller's executor with what it returned, which must not
  /// be void. Throws what it throws. Work of one lane begins in the order of the calls; but for urgent work it may overlap.
  template <class Work>
  boost::asio::awaitable<std::invoke_result_t<Work&>> run(work_lane lane, Work work) {
    using result = std::invoke_result_t<Work&>;
    using answer = std::shared_ptr<std::optional<result>>;
    auto begin = [this, lane](auto handler, Work job) {
      boost::asio::post(pool(lane), [handler = std::move(handler), job = std::move(job)]() mutable {
        auto made = std::make_shared<std::optional<result>>();
        std::exception_ptr failed;
        try {
          made->emplace(job());
        } catch (...) {
          failed = std::current_exception();
        }
        auto executor = boost::asio::get_associated_executor(handler);
        boost::asio::post(executor, [handler = std::move(handler), failed, made]() mutable {
          std::move(handler)(failed, made);
        });
      });
    };
    const auto out = co_await boost::asio::async_initiate<const boost::asio::use_awaitable_t<>,
                                                          void(std::exception_ptr, answer)>(
        begin, boost::asio::use_awaitable, std::move(work));
    co_return std::move(**out);
  }

  /// The same for work that nobody waits for. It must not throw.
  void begin(work_lane lane, std::function<void()> work) { boost::asio::post(pool(lane), std::move(work)); }

  /// Held by the life of the room that uses the disk; the next life waits until it is released. Loop thread only.
  std::weak_ptr<void> user;

private:
  [[nodiscard]] boost::asio::thread_pool& pool(work_lane lane) {
    return lane == work_lane::urgent ? urgent_ : lane == work_lane::bulk ? bulk_ : syncing_;
  }

  boost::asio::thread_pool urgent_{1};
  boost::asio::thread_pool bulk_{2};
  boost::asio::thread_pool syncing_{2}; ///< a sync of the log waits behind what these have given the disk
};

} // namespace holdfast::transfer
