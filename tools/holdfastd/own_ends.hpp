// The ends of this daemon that nobody asked for: a fatal error, a failed part, a crash. They are kept in raft/ends, each as eight
// bytes in the host's order: milliseconds since 1970. A kill from outside leaves no trace here.
// Requirements: C-22.
#pragma once

#include <chrono>
#include <string>
#include <vector>

namespace holdfast::daemon {

/// Reads the file in that folder and drops what is older than ten minutes. Returns until when each of the others counts. From here
/// on note_own_end() writes there. Blocking; main thread, once.
[[nodiscard]] std::vector<std::chrono::steady_clock::time_point> count_own_ends(const std::string& folder);

/// The process is about to end by itself. Any thread, also in a handler of a signal.
void note_own_end();

} // namespace holdfast::daemon
