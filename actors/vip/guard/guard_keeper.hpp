// The guard's other half: a process that does nothing but keep one worker alive and fork the next. The daemon
// forks it before any thread starts. It keeps CAP_NET_ADMIN and CAP_NET_RAW alone, and so can make a new
// worker after the daemon itself has given these up (architecture §7).
//
//   daemon ── control pair ── keeper ── fork ── worker
//      └────────── seqpacket pair (made by the keeper, the daemon's end sent over) ──────┘
//
// The keeper kills and replaces a worker that holds the address and was silent for 300 ms, or that is past
// its deadline: it is stopped or hangs. It also replaces a worker that ended. The new one first takes the
// address off. When the daemon is gone the keeper waits for the worker to finish, replaces it once if it is
// stuck, and ends. The keeper reports its own pauses, so that the daemon does not blame the worker for them.
// Requirements: C-21.
#pragma once

#include "actors/vip/guard/pause_detector.hpp"
#include "util/unique_fd.hpp"

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace holdfast::vip {

/// The keeper did not run during `span`. It reports the pause again if it then has to replace the worker.
struct keeper_pause {
  pause_span span;
  pid_t killed_worker = -1;
};

/// The daemon's view of the guard. All calls on the thread of the core's loop; none blocks.
class guard_handle {
public:
  guard_handle(net::unique_fd control, pid_t keeper);
  guard_handle(guard_handle&&) = default;
  guard_handle& operator=(guard_handle&&) = default;
  /// Closing the control pair makes the keeper and its worker take the address off and end.
  ~guard_handle() = default;

  [[nodiscard]] int control_fd() const { return control_.get(); }
  [[nodiscard]] pid_t keeper() const { return keeper_; }
  struct worker {
    net::unique_fd channel;
    pid_t pid = -1;
  };
  /// A new worker, if the keeper has made one. `gone`: the keeper itself is dead; there will be no more.
  [[nodiscard]] std::optional<worker> next_worker(bool& gone);
  /// The pauses reported since the last call. A report arrives before the worker that it names exits.
  [[nodiscard]] std::vector<keeper_pause> take_pauses();
  /// Asks the keeper to kill the worker and make another.
  void replace_worker();

private:
  net::unique_fd control_;
  pid_t keeper_ = -1;
  std::vector<keeper_pause> pauses_;
};

/// Forks the keeper. Call in main before any thread exists. Throws std::system_error.
[[nodiscard]] guard_handle start_guard();

/// What this process (the daemon) may still do afterwards: nothing. Drops every capability, and with `user`
/// becomes that user first. Returns what went wrong, empty on success.
/// With `keep_low_ports`, CAP_NET_BIND_SERVICE stays if it was granted.
[[nodiscard]] std::string drop_privileges(const std::string& user, bool keep_low_ports = false);

} // namespace holdfast::vip
