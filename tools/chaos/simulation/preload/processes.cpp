// The start and end of processes, and signals between them. The monitor (sandbox.cpp) notices a process that exits by itself.
#include "tools/chaos/simulation/preload/current_thread.hpp"

#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

namespace holdfast::chaos::simulation {

namespace {

using environment = std::array<char*, 512>;

/// Programs clear the environment of their children, which must be simulated all the same.
environment with_preload(char* const* settings) {
  environment out{const_cast<char*>(preload_setting)};
  for (std::size_t used = 1; settings != nullptr && *settings != nullptr; ++settings) {
    if (used + 1 == out.size())
      fail("too many environment variables");
    if (std::string_view(*settings) != preload_setting)
      out[used++] = *settings;
  }
  return out;
}

int add_process() {
  const int index = add_thread(*shared, own_slot());
  slot_at(index).is_main = true;
  slot_at(index).parent = own_slot().process;
  return index;
}

/// The library is linked with -z initfirst, so this runs before `environ` is set and before other libraries read a clock.
[[gnu::constructor]] void join_simulation(int, char**, char** settings) {
  shared = map_world();
  if (shared == nullptr)
    fail("this library works only under holdfast-chaos run --simulate");
  const auto monitor = HOLDFAST_REAL(syscall)(SYS_pidfd_open, 1, 0);
  const auto readiness = static_cast<int>(HOLDFAST_REAL(syscall)(SYS_pidfd_getfd, monitor, readiness_fd, 0));
  if (readiness < 0 || ::dup2(readiness, readiness_fd) < 0)
    fail("cannot get the scheduler's descriptor; pidfd_getfd needs Linux 5.6");
  HOLDFAST_REAL(close)(readiness);
  HOLDFAST_REAL(close)(static_cast<int>(monitor));
  own_index = shared->holder;
  if (own_slot().process != ::getpid()) { // otherwise it has called exec within its turn
    own_index = shared->spawning.exchange(-1);
    await_turn(*shared, own_index);
  }
  for (; *settings != nullptr; ++settings) {
    if (std::string_view(*settings).starts_with(host_setting))
      own_slot().host =
          static_cast<unsigned>(std::strtoul(*settings + host_setting.size(), nullptr, 10)) % most_hosts;
  }
}

void send_signal(pid_t process, int number) {
  if (number == SIGKILL) {
    HOLDFAST_REAL(kill)(process, SIGKILL);
    if (has_exited(process, -1))
      remove_process(*shared, process);
    return;
  }
  for (auto& slot : shared->slots) {
    if (slot.state == thread_state::unused || slot.process != process)
      continue;
    if (number == SIGSTOP || number == SIGCONT) {
      slot.stopped = number == SIGSTOP;
    } else if (slot.is_main) {
      slot.signals |= std::uint64_t{1} << number % 64;
      slot.state = thread_state::ready;
    }
  }
}

} // namespace

extern "C" {

pid_t fork() {
  const int child = add_process();
  const int parent =
      std::exchange(own_index, -1); // the handlers of pthread_atfork() run in both processes at once
  const pid_t process = HOLDFAST_REAL(fork)();
  own_index = process == 0 ? child : parent;
  if (process == 0)
    await_turn(*shared, child);
  else if (process > 0)
    slot_at(child).process = process;
  else
    slot_at(child).state = thread_state::unused;
  return process;
}

pid_t vfork() {
  return fork();
}

int posix_spawn(pid_t* process, const char* path, const posix_spawn_file_actions_t* actions,
                const posix_spawnattr_t* attributes, char* const* arguments, char* const* settings) {
  const int child = shared->spawning = add_process();
  const int error = HOLDFAST_REAL(posix_spawn)(process, path, actions, attributes, arguments,
                                               with_preload(settings).data());
  while (error == 0 && shared->spawning == child && !has_exited(*process, 1)) {
  }
  if (shared->spawning.exchange(-1) == child)
    slot_at(child).state = thread_state::unused;
  else
    slot_at(child).process = *process;
  return error;
}

int execve(const char* path, char* const* arguments, char* const* settings) {
  return HOLDFAST_REAL(execve)(path, arguments, with_preload(settings).data());
}

int execvpe(const char* name, char* const* arguments, char* const* settings) {
  return HOLDFAST_REAL(execvpe)(name, arguments, with_preload(settings).data());
}

int execvp(const char* name, char* const* arguments) {
  return execvpe(name, arguments, environ);
}

int kill(pid_t target, int number) {
  if (number == 0 || HOLDFAST_REAL(kill)(target, 0) != 0)
    return HOLDFAST_REAL(kill)(target, 0);
  for (auto& slot : shared->slots) {
    if (slot.state != thread_state::unused && slot.is_main &&
        (target > 0 ? slot.process == target : ::getpgid(slot.process) == -target))
      send_signal(slot.process, number);
  }
  return 0;
}

/// The daemon's crash handler stops the other threads with it. They cannot run out of turn, so none needs the signal.
int tgkill(pid_t, pid_t, int) {
  for (auto& slot : shared->slots) {
    if (slot.process == own_slot().process && &slot != &own_slot())
      slot.stalled_until = never;
  }
  errno = ESRCH;
  return -1;
}

pid_t waitpid(pid_t child, int* status, int flags) {
  for (;; wait_for_io(never)) {
    if (const pid_t ended = HOLDFAST_REAL(waitpid)(child, status, flags | WNOHANG);
        ended != 0 || (flags & WNOHANG) != 0)
      return ended;
  }
}

pid_t wait3(int* status, int flags, rusage*) {
  return waitpid(-1, status, flags);
}

/// The filter of the archive reader would forbid the scheduler's system calls.
int seccomp_load(void*) {
  return 0;
}

} // extern "C"

} // namespace holdfast::chaos::simulation
