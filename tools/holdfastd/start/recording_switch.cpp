// A part of holdfastd-unsafe alone: with HOLDFAST_UNSAFE=recording-switch, SIGRTMIN turns recorder and marks off, and the next
// signal turns them on. tools/bench/sections/console.py measures their cost so.
#include "actors/runtime/recording.hpp"
#include "util/unsafe_fault.hpp"

#include <csignal>

namespace holdfast::runtime {

namespace {

void switch_recording(int number) {
  recording_on.store(number != SIGRTMIN, std::memory_order_relaxed);
}

[[gnu::constructor]] void listen_for_the_switch() {
  if (!msg::unsafe_fault("recording-switch"))
    return;
  for (const int number : {SIGRTMIN, SIGRTMIN + 1})
    std::signal(number, switch_recording);
}

} // namespace

} // namespace holdfast::runtime
