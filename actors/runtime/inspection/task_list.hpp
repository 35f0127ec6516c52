// The live tasks of an actor, and the request rates of its users. On the actor's loop, unless noted.
// Times are nanoseconds of the steady clock.
#pragma once

#include "actors/runtime/inspection/waits.hpp"

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <map>

namespace boost::asio {
class io_context;
}

namespace holdfast::runtime {

class task_scope;
class task_list;

struct task_record
    : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>,
      std::enable_shared_from_this<task_record> {
  struct noted_wait {
    label what = nullptr;
    label actor = nullptr;
    std::uint64_t request = 0;
    bool blocking = false;
  };

  /// For traces: the actor or the condition that the task waits for.
  [[nodiscard]] label awaited() const;

  std::shared_ptr<task_scope> scope;
  task_list* list = nullptr; ///< lives as long as `scope`
  // A connection on the fast path has one record for all its requests, and sets these two from its own loop.
  std::atomic<label> name{nullptr}; ///< null: not listed
  std::atomic<std::int64_t> started_ns{0};
  label sender = nullptr; ///< the actor that asked for it or started it
  std::string client;     ///< the user, or else the address; empty: it serves no client
  bool has_user = false;
  bool expects_data = false; ///< see expect_data()
  std::uint64_t request = 0; ///< see current_request()
  std::int64_t step_ns = 0;  ///< when its last step began
  noted_wait noted;          ///< until its next step
  wait_reason described;     ///< by the innermost waiting_for
  std::int64_t described_ns = 0;
};

/// The task whose step this thread is running.
inline constinit thread_local task_record* current_task = nullptr;

/// The current task is no stream or long poll, so a long wait for the network means that its connection has stalled.
void expect_data();

class task_list {
public:
  using user_counts = std::map<std::string, std::uint64_t, std::less<>>;

  void count_requests(std::string_view user, std::uint64_t requests, std::int64_t now_ns);
  /// Requests per second during the last two to four seconds.
  [[nodiscard]] user_counts rates(std::int64_t now_ns);

  boost::intrusive::list<task_record, boost::intrusive::constant_time_size<false>> live;
  /// Set before the actor starts, if it has a loop to itself. Null: its tasks run on the first request loop.
  boost::asio::io_context* own_loop = nullptr;

private:
  void advance(std::int64_t now_ns);

  user_counts current_;
  user_counts previous_;
  std::int64_t window_ = 0; ///< the number of the current one
};

} // namespace holdfast::runtime
