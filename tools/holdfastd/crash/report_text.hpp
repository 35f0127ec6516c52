// The text of a crash report: log lines without time and level, whose values need no quotes. Async-signal-safe.
//
//   event=crash signal=SIGSEGV code=1 address=0x0 at_ms=… version=… commit=… build_id=…      also sender=PID, exception=TYPE
//   event=crash_thread thread=core id=… actor=replay message=apply running_ms=0 earlier=tick,read
//   event=crash_frame n=0 module=/usr/sbin/holdfastd offset=0x1a2b function=MANGLED_NAME
//
// The frames follow their thread, and the thread that received the signal comes first.
#pragma once

#include "tools/holdfastd/crash/symbols.hpp"
#include "tools/holdfastd/crash/text_buffer.hpp"
#include "tools/holdfastd/crash/thread_state.hpp"

#include <csignal>
#include <span>
#include <string_view>

namespace holdfast::daemon {

inline constexpr std::size_t max_crash_report_bytes = std::size_t{128} << 10U;
using crash_text = text_buffer<max_crash_report_bytes>;

/// Whether a process sent the signal, as opposed to a fault in this one.
[[nodiscard]] inline bool sent_by_process(const siginfo_t& signal) {
  return signal.si_code <= 0;
}

/// `exception`: the mangled type of an uncaught exception, or empty.
void describe_crash(crash_text& into, const siginfo_t& signal, std::string_view exception,
                    std::string_view build_id);
void describe_thread(crash_text& into, const thread_state& thread, std::span<const loaded_module> modules);

} // namespace holdfast::daemon
