// Runs the operator's script: `SCRIPT add|remove INTERFACE ADDRESS` (VIP-08..11). No shell expands the words.
// The script gets an environment of its own and a time limit; a bounded part of its output is kept for the
// log. As at a prompt, /bin/sh runs a text without a usable first line. One script at a time; one thread, the
// guard's.
#pragma once

#include "actors/vip/guard/guard_rules.hpp"
#include "util/unique_fd.hpp"

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace holdfast::vip {

enum class script_end : std::uint8_t {
  done,
  failed,    ///< the script said so; perhaps there was nothing to do
  unusable,  ///< a program that the script needs is missing or refused to run
  killed,    ///< by somebody else
  timed_out, ///< killed by this class after `time_limit`
  cancelled, ///< by stop()
};

struct script_result {
  script_end end = script_end::done;
  std::string action; ///< add or remove
  std::string text;   ///< "exit code 3: <output>", "ended after 10 s: …", "cannot be run: …"
};

class script_runner {
public:
  static constexpr mono_ns time_limit = 10'000'000'000;

  /// Starts the script. False, with the reason in `why`, when it cannot or must not be started
  /// (script_defect). A `remove` ignores the signals with which a service manager ends everything that the
  /// daemon started.
  [[nodiscard]] bool start(mono_ns now, const std::string& script, const std::string& action,
                           const std::string& interface, const std::string& cidr, std::string& why);
  /// Kills the running script and all it started in its process group. It counts as running until poll() says
  /// that these processes are gone. From then on no request of theirs to the kernel can follow.
  void stop(mono_ns now);
  /// The same for the group of a script that another process left running.
  void stop_group(mono_ns now, pid_t group);
  [[nodiscard]] bool running() const { return pid_ > 0; }
  /// It was ended by stop(), not because its time was over.
  [[nodiscard]] bool cancelled() const { return stopped_ && !timed_out_; }
  [[nodiscard]] pid_t group() const { return pid_; }
  /// add or remove; empty for another process's script.
  [[nodiscard]] const std::string& action() const { return action_; }
  /// Readable when there is output or the script ended; -1 while none runs or nothing more can be read.
  [[nodiscard]] int fd() const { return running() && !stopped_ ? output_.get() : -1; }
  /// When to call poll() at the latest, whatever fd() does.
  [[nodiscard]] mono_ns wake_at(mono_ns now) const;
  [[nodiscard]] mono_ns deadline() const { return deadline_; }
  /// Call when fd() is readable or at wake_at(); a result once the script is over.
  [[nodiscard]] std::optional<script_result> poll(mono_ns now);

private:
  void read_output();
  void discard_output(net::unique_fd pipe);
  [[nodiscard]] bool leader_ended() const;
  [[nodiscard]] bool group_gone() const;
  script_result collect();
  script_result give_up(bool gone);
  net::unique_fd output_;
  pid_t pid_ = -1;
  std::vector<pid_t> readers_; ///< of discard_output(), not reaped yet
  bool stopped_ = false;
  bool timed_out_ = false;
  mono_ns deadline_ = 0;
  std::string action_;
  std::string text_;
};

[[nodiscard]] mono_ns mono_now();

} // namespace holdfast::vip
