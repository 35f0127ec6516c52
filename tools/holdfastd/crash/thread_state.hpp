// What a thread was doing when a signal interrupted it. Everything here is async-signal-safe.
#pragma once

#include "tools/holdfastd/crash/text_buffer.hpp"

#include <sys/types.h>
#include <ucontext.h>

#include <array>
#include <cstdint>
#include <optional>

namespace holdfast::daemon {

struct thread_state {
  pid_t id = 0;
  std::array<char, 17> name{};
  text_buffer<64> actor;        ///< empty between steps
  text_buffer<16> message;      ///< the type of the message being handled; never its contents
  text_buffer<400> earlier;     ///< the types of the actor's previous messages, oldest first
  std::uint64_t running_ms = 0; ///< since the actor began with this message
  /// Innermost first. Each address lies within an instruction, not after a call, so that addr2line finds the right function.
  std::array<std::uintptr_t, 48> frames{};
  std::size_t frame_count = 0;
};

// These read memory that may be corrupt. If one faults, `into` keeps what was found until then.

void capture_identity(thread_state& into);
/// Starts at the interrupted instruction. It may change `context`, which the caller restores. `fault_address`: of a SIGSEGV.
void capture_backtrace(thread_state& into, ucontext_t& context, std::optional<std::uintptr_t> fault_address);

/// Lets the unwinder initialize itself, which is not async-signal-safe.
void prepare_unwinder();

} // namespace holdfast::daemon
