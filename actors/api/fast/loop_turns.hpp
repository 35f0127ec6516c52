// Lets users take turns on an event loop. The loop serves every ready connection in each round, so a user with hundreds
// of connections would make the rounds long for all. While several users are present, each begins only a few requests
// in a round.
#pragma once

#include "actors/runtime/clock.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <list>
#include <map>
#include <memory>
#include <string>

namespace holdfast::api {

/// One for each loop, on its thread. It must outlive the running of that loop.
class loop_turns {
public:
  static constexpr std::size_t requests_per_round = 4;

  /// False: the request must wait().
  [[nodiscard]] bool try_begin(const std::string& user, runtime::clock::time_point now,
                               const boost::asio::any_io_executor& loop) {
    if (user != last_user_) {
      if (!last_user_.empty())
        shared_until_ = now + std::chrono::seconds(2);
      last_user_ = user;
    }
    if (now >= shared_until_)
      return true;
    if (round_.expired())
      schedule_round(loop);
    return ++users_[user].begun <= requests_per_round;
  }

  /// Returns after a second at the latest, so that a busy loop cannot starve the user.
  boost::asio::awaitable<void> wait(const std::string& user, const boost::asio::any_io_executor& loop) {
    const auto timer = std::make_shared<runtime::timer>(loop, std::chrono::seconds(1));
    users_[user].waiting.emplace_back(timer);
    boost::system::error_code cancelled;
    auto token = boost::asio::redirect_error(boost::asio::use_awaitable, cancelled);
    co_await timer->async_wait(token);
  }

private:
  struct user_queue {
    std::size_t begun = 0;
    std::list<std::weak_ptr<runtime::timer>> waiting;
  };

  void schedule_round(const boost::asio::any_io_executor& loop) {
    const auto pending = std::make_shared<bool>();
    round_ = pending;
    boost::asio::post(loop, [this, loop, pending] { begin_round(loop); });
  }

  void begin_round(const boost::asio::any_io_executor& loop) {
    for (auto at = users_.begin(); at != users_.end();) {
      auto& queue = at->second;
      for (queue.begun = 0; queue.begun < requests_per_round && !queue.waiting.empty();
           queue.waiting.pop_front()) {
        if (const auto timer = queue.waiting.front().lock()) {
          timer->cancel();
          ++queue.begun;
        }
      }
      at = queue.begun == 0 ? users_.erase(at) : std::next(at);
    }
    if (!users_.empty())
      schedule_round(loop);
  }

  std::string last_user_;
  runtime::clock::time_point shared_until_;
  std::map<std::string, user_queue> users_; ///< that have begun a request in this round
  std::weak_ptr<bool> round_;               ///< alive while begin_round() is posted
};

} // namespace holdfast::api
