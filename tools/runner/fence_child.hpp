// The processes below a fenced_process. They are forked from a process with threads, so they take no lock and allocate nothing.
#pragma once

#include "tools/runner/fence.hpp"

namespace holdfast::cli {

/// From the fence to the caller, once it has forked its child.
inline constexpr char fence_started = 's';

/// From the caller to the fence. The fence sends one byte back when it expires.
struct fence_order {
  enum class action : std::uint8_t { extend, signal, stop, expire };
  action what = action::extend;
  std::int64_t value = 0; ///< a deadline in ns, or a signal
};

struct fence_launch {
  const fence_options& options;
  shared_time& signalled_at; ///< see fenced_process::last_stop_signal()
  int channel = -1;
  std::vector<char*> arguments; ///< null-terminated
  std::vector<char*> environment;
  std::string uid_map;
  std::string gid_map;
  std::string joined_user_namespace; ///< paths, for fence_options::joins
  std::string joined_pid_namespace;
};

/// Call it with all signals blocked.
[[noreturn]] void become_fence(const fence_launch& launch);

} // namespace holdfast::cli
