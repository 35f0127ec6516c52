// The parent of a user's program. It sees to it that nothing the program started outlives it or the runner. Linux.
#pragma once

#include <csignal>

namespace holdfast::chaos {

/// As the first argument of holdfast-chaos, it makes the process a supervisor of the remaining words.
inline constexpr const char* supervise_argument = "--supervise-program";
/// Has the supervisor kill all its descendants. It also gets this signal when the runner dies.
inline constexpr int abandon_signal = SIGHUP;

/// Passes SIGTERM on to the program alone. Returns its exit status, or 128 plus the signal that ended it.
[[nodiscard]] int supervise(char** command);

} // namespace holdfast::chaos
