// Sends the stop signal to the processes of a PID namespace, in the order that a stop_mode gives.
//
// Some programs drain their workers, which the signal would kill. Others are shells that wait for a child and pass nothing on.
// The two look alike, so the first process gets a head start. Processes that start after the stop are never signalled, because
// they do its work. Only the namespace's init may use this class; it takes no lock and allocates nothing.
#pragma once

#include "tools/runner/fence.hpp"

#include <array>

namespace holdfast::cli {

class stop_sequence {
public:
  /// `signalled_at` gets the time of each signal.
  stop_sequence(const fence_options& options, pid_t first, shared_time& signalled_at)
      : options_(options), signalled_at_(signalled_at), first_(first) {}

  /// The steps divide `time_left`. Another call can only bring the remaining steps forward.
  void begin(std::chrono::nanoseconds time_left);
  [[nodiscard]] bool has_begun() const { return begun_; }

  /// `killed`: by a signal, so it has started nothing in response to the stop.
  void first_exited(bool killed);

  /// When advance() has work to do.
  [[nodiscard]] std::optional<boot_time> next_step() const;
  /// True if it has signalled a process beside the running first one.
  bool advance();

private:
  enum class waiting { nobody, everybody, the_rest };

  [[nodiscard]] bool list_others();
  bool signal_others(bool at_half_time);
  [[nodiscard]] bool send(pid_t process) const;

  const fence_options& options_;
  shared_time& signalled_at_;
  pid_t first_; ///< 0 once it has exited
  bool begun_ = false;
  waiting waiting_ = waiting::nobody; ///< for the signal
  boot_time half_time_ = boot_time::max();
  boot_time three_quarter_time_ = boot_time::max();
  std::array<pid_t, 16384> others_{}; ///< as of the stop; 0: unused or signalled
  bool listed_ = false;               ///< otherwise the first step signals every process
};

} // namespace holdfast::cli
