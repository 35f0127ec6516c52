// Runs one thread of all simulated processes at a time, chosen by the seed. When all wait, the clock jumps to the next deadline.
// A thread gives up its turn only in a replaced function of the C library, so the order of all events follows from the seed.
// Except where stated, only the holder of the turn may call these functions.
#pragma once

#include "tools/chaos/simulation/world.hpp"

#include <dlfcn.h>

/// The C library's function of this name, past the replacement.
#define HOLDFAST_REAL(name)                                                                                  \
  ([] {                                                                                                      \
    static void* symbol = nullptr;                                                                           \
    if (symbol == nullptr)                                                                                   \
      symbol = ::dlsym(RTLD_NEXT, #name);                                                                    \
    return reinterpret_cast<decltype(&::name)>(symbol);                                                      \
  }())

namespace holdfast::chaos::simulation {

/// Any thread. Null outside a simulation.
[[nodiscard]] world* map_world();
/// Ends the process with a message.
[[noreturn]] void fail(const char* reason);

/// Returns the index of a slot that is ready and on the same host as `creator`.
[[nodiscard]] int add_thread(world& all, const thread_slot& creator);
/// The caller must not touch the world afterwards, until await_turn() returns.
void pass_turn(world& all);
/// Any thread, for its own slot.
void await_turn(world& all, int slot);
/// Makes up to `most` threads of that process ready that wait for `key`, and returns their number.
int wake(world& all, pid_t process, const void* key, int most);

/// Any thread. Whether the process has closed its descriptors and ended, after waiting up to `wait_ms`; -1: without a limit.
[[nodiscard]] bool has_exited(pid_t process, int wait_ms);
/// Frees the slots of a process that has exited, and wakes its parent.
void remove_process(world& all, pid_t process);

} // namespace holdfast::chaos::simulation
