// The daemon's end of the guard, on the core's loop. It takes over each worker that the keeper makes, passes
// the worker's words on, and notices when the worker is gone or silent. It outlives restarts of the vip
// actor. Loop thread alone; nothing blocks.
#pragma once

#include "actors/vip/guard/guard_keeper.hpp"
#include "actors/vip/guard/guard_protocol.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace holdfast::vip {

class guard_link : public std::enable_shared_from_this<guard_link> {
public:
  struct listener {
    std::function<void(pid_t worker, to_daemon::message)> on_message;
    /// A worker that was ready before goes on: this listener is new, or the worker was silent for a while.
    std::function<void(pid_t worker, to_daemon::ready)> on_adopted;
    /// The worker is gone or silent, and has renewed nothing since `since`. The next one says `ready`.
    /// `after_pause`: it did not fail, but resumed too late from a pause of all processes.
    std::function<void(std::string why, mono_ns since, bool after_pause)> on_lost;
    /// Daemon and keeper were paused together for about so long.
    std::function<void(mono_ns length)> on_paused;
    /// There is a new worker. It takes off what an earlier one left, and then says `ready`.
    std::function<void()> on_made;
  };

  guard_link(boost::asio::any_io_executor executor, guard_handle handle);

  /// Replaces the listener.
  void listen(listener to);
  /// Begins to wait for workers. Once, before or on the loop.
  void start();
  /// Closes everything: keeper and worker take the address off and end.
  void close();

  /// False: there is no worker, or it does not read.
  bool send(const to_guard::message& m);
  /// Call about every 100 ms: asks the worker for a sign of life. After 600 ms without one it counts as lost,
  /// and the keeper is asked to replace it.
  void check_alive();

  /// Whether this daemon has just resumed from a pause.
  [[nodiscard]] bool just_resumed();

  [[nodiscard]] pid_t worker() const { return worker_.pid; }
  [[nodiscard]] pid_t keeper() const { return handle_ ? handle_->keeper() : -1; }
  /// The keeper is dead. It cannot make another worker, so the address is unguarded once this one ends.
  [[nodiscard]] bool keeper_gone() const { return keeper_gone_; }
  [[nodiscard]] std::uint64_t workers_made() const { return made_; }

private:
  void wait_for_worker();
  void wait_for_words();
  void take_worker();
  void read_words();
  void read_pauses();
  void heard();
  void lose();

  boost::asio::any_io_executor executor_;
  std::optional<guard_handle> handle_;
  guard_handle::worker worker_;
  boost::asio::posix::stream_descriptor control_;
  boost::asio::posix::stream_descriptor words_;
  listener to_;
  std::optional<to_daemon::ready> ready_;
  std::uint64_t made_ = 0;
  std::uint64_t nonce_ = 0;
  int unanswered_ = 0;   ///< pings since the worker's last word
  mono_ns asked_at_ = 0; ///< time of the first unanswered ping
  pause_detector pauses_;
  mono_ns reported_pause_ = 0;    ///< the end of the keeper's last pause that was passed on
  pid_t killed_after_pause_ = -1; ///< a worker
  bool silent_ = false;
  bool keeper_gone_ = false;
};

} // namespace holdfast::vip
