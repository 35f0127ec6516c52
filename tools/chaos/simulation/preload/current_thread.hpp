// The calling thread's place in the simulation. The other files of this folder replace functions of the C library with it. They
// run inside the allocator and before main(), so they neither allocate nor throw.
#pragma once

#include "tools/chaos/simulation/scheduler.hpp"

#include <ctime>

namespace holdfast::chaos::simulation {

/// Set before any other code of the process runs.
inline world* shared = nullptr;
/// Negative while the thread is being forked or is exiting.
[[gnu::tls_model("initial-exec")]] inline thread_local int own_index = -1;

[[nodiscard]] inline bool is_scheduled() {
  return own_index >= 0;
}
[[nodiscard]] inline thread_slot& slot_at(int index) {
  return shared->slots[static_cast<std::size_t>(index)];
}
[[nodiscard]] inline thread_slot& own_slot() {
  return slot_at(own_index);
}
[[nodiscard]] inline host_faults& own_host() {
  return shared->hosts[slot_at(shared->holder).host];
}

/// Gives up the turn until wake() names `key`, or until the deadline. It may return early. Returns whether the deadline has passed.
bool wait_for_key(const void* key, std::int64_t deadline);
/// Also returns when a descriptor that is registered for this thread at readiness_fd is ready, or a child has exited.
bool wait_for_io(std::int64_t deadline);
void sleep_until(std::int64_t deadline);
/// Sometimes lets other threads run, as the kernel may after a call that wakes one. Keeps errno.
void allow_preemption();

[[nodiscard]] std::int64_t deadline_after(const timespec* span);
/// `at` is a time of the wall clock or of the monotonic clock, which are decades apart.
[[nodiscard]] std::int64_t deadline_at(const timespec* at);
[[nodiscard]] timespec wall_time();

} // namespace holdfast::chaos::simulation
