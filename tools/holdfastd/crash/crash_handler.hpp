// Reports a fatal signal or an uncaught exception to the log and to a file, then lets the process die by that signal.
// The report holds no message contents and no exception text, because both may contain secrets.
#pragma once

#include <filesystem>

namespace holdfast::daemon {

/// Handles SIGSEGV, SIGBUS, SIGILL, SIGFPE and SIGABRT, except those that a sanitizer handles. Call it once, after set_up_log() and
/// before any thread starts.
void install_crash_handler();

/// From now on the report is also written to this file, whose directory is created if necessary. Main thread, once.
void write_crash_report_to(const std::filesystem::path& file);

} // namespace holdfast::daemon
