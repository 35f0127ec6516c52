#include "tools/chaos/simulation/scheduler.hpp"

#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <span>

namespace holdfast::chaos::simulation {

namespace {

constexpr std::int64_t cost_of_a_turn = 5 * microsecond;

std::span<thread_slot> used_slots(world& all) {
  return std::span(all.slots).first(static_cast<std::size_t>(all.slots_used));
}

void note_ready_descriptors(world& all) {
  std::array<epoll_event, 64> events; // NOLINT(cppcoreguidelines-pro-type-member-init): filled by the kernel
  for (int count = events.size(); count == std::ssize(events);) {
    count = HOLDFAST_REAL(epoll_wait)(readiness_fd, events.data(), events.size(), 0);
    if (count < 0)
      fail("a process has closed the scheduler's descriptor");
    for (const auto& event : std::span(events).first(static_cast<std::size_t>(count))) {
      auto& slot = all.slots.at(event.data.u32);
      if (slot.state == thread_state::waiting && slot.waits_for_io)
        slot.state = thread_state::ready;
    }
  }
}

/// When the thread can run, unless something wakes it earlier.
std::int64_t runnable_at(const thread_slot& slot) {
  if (slot.state == thread_state::unused || slot.stopped)
    return never;
  return std::max(slot.stalled_until, slot.state == thread_state::waiting ? slot.deadline : 0);
}

/// Returns whether the thread must wait.
bool stalls(world& all, thread_slot& slot) {
  auto& host = all.hosts.at(slot.host);
  if (host.stall > 0 && all.schedule.below(16) == 0) {
    slot.stalled_until = all.now + host.stall;
    host.stall = 0;
  } else if (slot.host != 0 && all.schedule.below(all.stall_one_in) == 0) {
    slot.stalled_until = all.now + all.schedule.below(2 * millisecond);
  }
  return slot.stalled_until > all.now;
}

int next_thread(world& all) {
  for (;;) {
    std::array<std::uint16_t, std::tuple_size_v<decltype(all.slots)>> runnable; // NOLINT: filled below
    std::size_t count = 0;
    auto earliest = never;
    for (const auto& slot : used_slots(all)) {
      if (const auto at = runnable_at(slot); at <= all.now)
        runnable[count++] = static_cast<std::uint16_t>(&slot - all.slots.data());
      else
        earliest = std::min(earliest, at);
    }
    if (count == 0 && earliest == never)
      fail("all threads wait without a deadline");
    if (count == 0)
      all.now = earliest;
    else if (const auto chosen = runnable[all.schedule.next() % count]; !stalls(all, all.slots[chosen]))
      return chosen;
  }
}

} // namespace

world* map_world() {
  const int file = ::open(world_path, O_RDWR | O_CLOEXEC);
  if (file < 0)
    return nullptr;
  void* const mapped = ::mmap(nullptr, sizeof(world), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  HOLDFAST_REAL(close)(file);
  return mapped == MAP_FAILED ? nullptr : static_cast<world*>(mapped);
}

void fail(const char* reason) {
  ::dprintf(STDERR_FILENO, "simulation: %s\n", reason);
  std::abort();
}

int add_thread(world& all, const thread_slot& creator) {
  const auto free = std::ranges::find(all.slots, thread_state::unused, &thread_slot::state);
  if (free == all.slots.end())
    fail("too many threads");
  auto& slot = *std::construct_at(&*free);
  slot.state = thread_state::ready;
  slot.host = creator.host;
  slot.process = creator.process;
  slot.parent = creator.parent;
  const auto index = static_cast<int>(free - all.slots.begin());
  all.slots_used = std::max(all.slots_used, index + 1);
  return index;
}

void pass_turn(world& all) {
  all.now += cost_of_a_turn;
  note_ready_descriptors(all);
  const int next = next_thread(all);
  auto& slot = all.slots.at(static_cast<std::size_t>(next));
  slot.state = thread_state::ready;
  all.schedule_digest =
      (all.schedule_digest ^ static_cast<std::uint64_t>(all.now << 10U | next)) * 0x100000001b3;
  ++all.turns;
  const bool stays = all.holder.exchange(next) == next;
  slot.turn = 1;
  if (!stays)
    HOLDFAST_REAL(syscall)(SYS_futex, &slot.turn, FUTEX_WAKE, 1);
}

void await_turn(world& all, int slot) {
  auto& turn = all.slots.at(static_cast<std::size_t>(slot)).turn;
  while (turn.exchange(0) == 0)
    HOLDFAST_REAL(syscall)(SYS_futex, &turn, FUTEX_WAIT, 0, nullptr);
  constexpr timespec moment{0, 10 * microsecond};
  // The end of a thread frees its stack and its allocator's cache, which decides the addresses of later ones.
  while (all.exiting_thread != 0 &&
         HOLDFAST_REAL(syscall)(SYS_tgkill, all.exiting_process, all.exiting_thread, 0) == 0)
    HOLDFAST_REAL(nanosleep)(&moment, nullptr);
  all.exiting_thread = 0;
}

int wake(world& all, pid_t process, const void* key, int most) {
  int woken = 0;
  for (auto& slot : used_slots(all)) {
    if (woken < most && slot.state == thread_state::waiting && slot.key == key && slot.process == process) {
      slot.state = thread_state::ready;
      ++woken;
    }
  }
  return woken;
}

bool has_exited(pid_t process, int wait_ms) {
  pollfd end{static_cast<int>(HOLDFAST_REAL(syscall)(SYS_pidfd_open, process, 0)), POLLIN, 0};
  if (end.fd < 0)
    return errno == ESRCH;
  int ready = 0;
  while ((ready = HOLDFAST_REAL(poll)(&end, 1, wait_ms)) < 0 && errno == EINTR) {
  }
  HOLDFAST_REAL(close)(end.fd);
  return ready > 0;
}

void remove_process(world& all, pid_t process) {
  pid_t parent = 0;
  for (auto& slot : used_slots(all)) {
    if (slot.state != thread_state::unused && slot.process == process) {
      slot.state = thread_state::unused;
      parent = slot.parent;
    }
  }
  // Only the parent itself can see whether its signalfd has become readable.
  for (auto& slot : used_slots(all)) {
    if (slot.state == thread_state::waiting && slot.process == parent && slot.waits_for_io)
      slot.state = thread_state::ready;
  }
}

} // namespace holdfast::chaos::simulation
