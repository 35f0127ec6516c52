#include "tools/chaos/simulation/preload/current_thread.hpp"

#include <bit>
#include <cerrno>
#include <csignal>

namespace holdfast::chaos::simulation {

namespace {

bool wait_as(const void* key, bool for_io, std::int64_t deadline) {
  const int saved = errno;
  auto& slot = own_slot();
  slot.state = thread_state::waiting;
  slot.key = key;
  slot.waits_for_io = for_io;
  slot.deadline = deadline;
  pass_turn(*shared);
  await_turn(*shared, own_index);
  while (slot.signals != 0) { // raised here, so that the handler runs within a turn
    const int number = std::countr_zero(slot.signals);
    slot.signals &= slot.signals - 1;
    static_cast<void>(::raise(number));
  }
  errno = saved;
  return shared->now >= deadline;
}

} // namespace

bool wait_for_key(const void* key, std::int64_t deadline) {
  return wait_as(key, false, deadline);
}

bool wait_for_io(std::int64_t deadline) {
  return wait_as(nullptr, true, deadline);
}

void sleep_until(std::int64_t deadline) {
  while (!wait_for_key(nullptr, deadline)) {
  }
}

void allow_preemption() {
  if (is_scheduled() && shared->schedule.below(shared->preempt_one_in) == 0)
    sleep_until(shared->now);
}

} // namespace holdfast::chaos::simulation
