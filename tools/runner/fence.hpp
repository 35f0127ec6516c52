// Runs a program that the kernel kills at a deadline, with all its descendants, even if no other process gets to run.
//
//   caller -> fence -> init of a PID namespace -> program
//
// The fence holds the deadline in a timer whose signal is SIGKILL. Init has PR_SET_PDEATHSIG, and its death kills the namespace.
// Both are needed: init ignores the SIGKILL of its own timer, and a program loses PDEATHSIG when it changes user.
#pragma once

#include "util/unique_fd.hpp"

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::cli {

/// CLOCK_BOOTTIME, which also counts while the host is suspended.
using boot_time = std::chrono::nanoseconds;
[[nodiscard]] boot_time boot_now();
/// A boot_time in memory that forked processes share.
using shared_time = std::atomic<boot_time::rep>;
static_assert(shared_time::is_always_lock_free);

struct service_account {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups;
  std::uint64_t capabilities = 0; ///< bit mask, for a user other than root
};

/// When the processes other than the first get the stop signal. In every mode they get it once the first has exited.
enum class stop_mode {
  staged, ///< after half of the stop time if cleanup waits for that, and otherwise after three quarters
  first,  ///< no earlier
  all,    ///< at once
};

struct fence_options {
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  std::optional<service_account> account; ///< none: the program keeps the caller's privileges and terminal
  std::string directory;                  ///< empty: the caller's
  std::vector<int> descriptors{0, 1, 2};  ///< that the program inherits
  int output = -1;                        ///< replaces standard output and error
  boot_time deadline{0};                  ///< 0: none
  std::chrono::nanoseconds grace{0};      ///< the stop signal comes this long before the deadline
  int stop_signal = SIGTERM;
  stop_mode stopping = stop_mode::staged;
  /// After the first process has exited by itself, the others get `finish_time`, then the stop signal and `stop_time`.
  std::chrono::nanoseconds finish_time{0};
  std::chrono::nanoseconds stop_time{0};
  bool ignores_sigpipe =
      false; ///< the caller's own disposition says nothing, because the CLI always ignores it
  std::vector<std::string> writable_paths; ///< that lose their read-only flag, for this program alone
  /// The fence of a running program, whose PID namespace this one joins and ends with. 0: it gets its own.
  pid_t joins = 0;
};

struct fence_exit {
  int status =
      0; ///< as in a shell: 128 + N for signal N, 126 or 127 if the program cannot start; 125 if the fence cannot
  bool expired = false; ///< the deadline came near, so the program was stopped
  bool reaped = false;  ///< every process is known to be gone; otherwise the kernel is killing them
};

class fenced_process {
public:
  /// Throws std::system_error.
  explicit fenced_process(const fence_options& options);
  /// Kills a program that still runs.
  ~fenced_process();
  fenced_process(const fenced_process&) = delete;
  fenced_process& operator=(const fenced_process&) = delete;

  /// These four never block, and any thread may call them.
  void extend(boot_time deadline) const;
  /// SIGKILL reaches all processes, any other signal only the first.
  void signal(int number) const;
  /// Sends each process the stop signal once, in the order of `stopping`. The program has then exited only when all of them have.
  void stop() const;
  /// Stops the program, and makes the current deadline final.
  void expire() const;

  [[nodiscard]] pid_t id() const { return fence_; }
  /// When a process last got the stop signal; 0 if none has.
  [[nodiscard]] boot_time last_stop_signal() const { return boot_time(signalled_at_->load()); }
  /// Whether the first process discards that signal now. False if unknown.
  [[nodiscard]] bool ignores(int number) const;

  /// Nothing if it still runs after `limit`, or if a signal interrupted the wait.
  std::optional<fence_exit> wait(std::chrono::milliseconds limit);

private:
  std::shared_ptr<shared_time> signalled_at_;
  net::unique_fd channel_;
  pid_t fence_ = -1;
  bool expired_ = false;
  std::optional<fence_exit> exit_;
};

/// Runs a validator or check. Returns an empty string on success, otherwise how it ended and the start of its output.
[[nodiscard]] std::string run_helper(fence_options options, std::chrono::seconds limit);

} // namespace holdfast::cli
