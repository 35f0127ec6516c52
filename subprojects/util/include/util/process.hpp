// Starts child processes. Any thread.
#pragma once

#include <sys/types.h>

#include <array>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::util {

inline constexpr int null_stream = -1;      ///< the child gets /dev/null
inline constexpr int inherited_stream = -2; ///< the child shares the caller's stream

struct process_options {
  std::vector<std::string> arguments;                                 ///< starting with argv[0]
  std::string program{};                                              ///< a path; empty: argv[0]
  std::optional<std::vector<std::string>> environment{std::in_place}; ///< nullopt: the caller's
  /// Borrowed descriptors for standard input, output and error. The child gets no others.
  std::array<int, 3> streams{null_stream, null_stream, null_stream};
  std::string directory{}; ///< empty: the caller's
  /// The child leads a process group, so that it can be killed with its descendants. Its signals are reset.
  bool own_group = false;
  std::vector<int> inherited_signals{}; ///< with own_group: these stay ignored if the caller ignores them
  bool normal_priority = false;         ///< for callers with a real-time scheduling policy
};

/// Returns 0 and sets `pid`, which the caller must reap, or returns an errno value and sets `pid` to -1.
[[nodiscard]] int spawn_process(process_options options, pid_t& pid);

/// Blocks until the child exits. Returns its wait status.
int wait_for_process(pid_t pid);

} // namespace holdfast::util
