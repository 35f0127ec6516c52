// Threads and their synchronization. A thread that would wait in the kernel gives up its turn instead.
#include "tools/chaos/simulation/preload/current_thread.hpp"
#include "tools/chaos/simulation/preload/descriptors.hpp"

#include <linux/futex.h>
#include <linux/openat2.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdarg>
#include <utility>

namespace holdfast::chaos::simulation {

namespace {

struct thread_start {
  void* (*function)(void*) = nullptr;
  void* argument = nullptr;
};
std::array<thread_start, std::tuple_size_v<decltype(world::slots)>> starts; ///< by slot
int mutex_waiters = 0;

/// The destructor of a key, because that runs after those of thread_local objects.
void end_thread(void*) {
  auto& slot = own_slot();
  slot.state = thread_state::unused;
  wake(*shared, slot.process, &slot, INT_MAX);
  shared->exiting_process = slot.process;
  shared->exiting_thread = ::gettid();
  own_index = -1;
  pass_turn(*shared);
}

void* run_thread(void* given) {
  const auto* start = static_cast<thread_start*>(given);
  own_index = static_cast<int>(start - starts.data());
  await_turn(*shared, own_index);
  static pthread_key_t key{};
  static const int created = ::pthread_key_create(&key, end_thread);
  if (created != 0 || ::pthread_setspecific(key, given) != 0)
    fail("cannot watch the end of a thread");
  return start->function(start->argument);
}

int wake_own(const void* key, int most) {
  return is_scheduled() ? wake(*shared, own_slot().process, key, most) : 0;
}

long futex(const std::array<long, 6>& arguments) {
  // NOLINTBEGIN(performance-no-int-to-ptr): that is how syscall() gets pointers
  const auto* word = reinterpret_cast<const int*>(arguments[0]);
  const auto* time = reinterpret_cast<const timespec*>(arguments[3]);
  // NOLINTEND(performance-no-int-to-ptr)
  const auto operation = arguments[1] & FUTEX_CMD_MASK;
  const auto value = static_cast<int>(arguments[2]);
  if (operation == FUTEX_WAKE)
    return wake_own(word, value);
  const bool waits = *word == value;
  if (waits && !wait_for_key(word, operation == FUTEX_WAIT ? deadline_after(time) : deadline_at(time)))
    return 0;
  errno = waits ? ETIMEDOUT : EAGAIN;
  return -1;
}

} // namespace

extern "C" {

int pthread_create(pthread_t* handle, const pthread_attr_t* attributes, void* (*function)(void*),
                   void* argument) {
  const int index = add_thread(*shared, own_slot());
  auto& start = starts[static_cast<std::size_t>(index)] = {function, argument};
  const int error = HOLDFAST_REAL(pthread_create)(handle, attributes, run_thread, &start);
  if (error == 0)
    slot_at(index).handle = *handle;
  else
    slot_at(index).state = thread_state::unused;
  return error;
}

int pthread_join(pthread_t handle, void** result) {
  for (auto& slot : shared->slots) {
    while (slot.state != thread_state::unused && slot.process == own_slot().process && slot.handle == handle)
      wait_for_key(&slot, never);
  }
  return HOLDFAST_REAL(pthread_join)(handle, result);
}

int sched_yield() {
  if (is_scheduled())
    sleep_until(shared->now + microsecond);
  return 0;
}

int pthread_mutex_lock(pthread_mutex_t* mutex) {
  if (!is_scheduled())
    return HOLDFAST_REAL(pthread_mutex_lock)(mutex);
  int error = 0;
  while ((error = ::pthread_mutex_trylock(mutex)) == EBUSY) {
    ++mutex_waiters;
    wait_for_key(mutex, never);
    --mutex_waiters;
  }
  return error;
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) {
  if (mutex_waiters > 0)
    wake_own(mutex, INT_MAX);
  return HOLDFAST_REAL(pthread_mutex_unlock)(mutex);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* until) {
  pthread_mutex_unlock(mutex);
  const bool late = wait_for_key(condition, deadline_at(until));
  pthread_mutex_lock(mutex);
  return late ? ETIMEDOUT : 0;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t,
                           const timespec* until) {
  return pthread_cond_timedwait(condition, mutex, until);
}

int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  constexpr timespec forever{std::numeric_limits<time_t>::max(), 0};
  return pthread_cond_timedwait(condition, mutex, &forever);
}

int pthread_cond_signal(pthread_cond_t* condition) {
  wake_own(condition, 1);
  return 0;
}

int pthread_cond_broadcast(pthread_cond_t* condition) {
  wake_own(condition, INT_MAX);
  return 0;
}

/// libstdc++ waits for futures, atomics and static variables with it.
long syscall(long number, ...) {
  std::array<long, 6> arguments{};
  va_list list;
  va_start(list, number);
  for (auto& argument : arguments)
    argument = va_arg(list, long); // NOLINT(clang-analyzer-valist.Uninitialized): it misses va_start
  va_end(list);
  if (number == SYS_futex && is_scheduled())
    return futex(arguments);
  if (number == SYS_getrandom) // NOLINTNEXTLINE(performance-no-int-to-ptr)
    return ::getrandom(reinterpret_cast<void*>(arguments[0]), static_cast<std::size_t>(arguments[1]), 0);
  const auto [a, b, c, d, e, f] = arguments;
  const auto result = HOLDFAST_REAL(syscall)(number, a, b, c, d, e, f);
  if (number == SYS_openat2 && result >= 0 && c != 0) // NOLINTNEXTLINE(performance-no-int-to-ptr)
    after_open(static_cast<int>(result), static_cast<int>(reinterpret_cast<const open_how*>(c)->flags));
  return result;
}

/// The daemon only turns on jemalloc's background thread with it, which would start past the replaced pthread_create().
int mallctl(const char*, void*, size_t*, void*, size_t) {
  return 0;
}

/// The sizes of thread pools must not depend on the machine.
int get_nprocs() {
  return 2;
}

} // extern "C"

} // namespace holdfast::chaos::simulation
