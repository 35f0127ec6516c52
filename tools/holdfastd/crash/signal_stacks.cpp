#include "tools/holdfastd/crash/signal_stacks.hpp"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define HOLDFAST_SANITIZER_OWNS_THREADS
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define HOLDFAST_SANITIZER_OWNS_THREADS
#endif
#endif

#ifdef HOLDFAST_SANITIZER_OWNS_THREADS

void holdfast::daemon::use_signal_stacks() {}

#else

#include <dlfcn.h>
#include <pthread.h>
#include <sys/mman.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <memory>
#include <new>

namespace holdfast::daemon {

namespace {

/// The calling thread's alternate stack. It uses no memory until a signal arrives. If it cannot be mapped, the thread runs without.
class signal_stack {
public:
  signal_stack() {
    const stack_t stack{.ss_sp = memory_, .ss_flags = 0, .ss_size = size};
    if (memory_ != MAP_FAILED)
      ::sigaltstack(&stack, nullptr);
  }
  ~signal_stack() {
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (memory_ != MAP_FAILED && ::sigaltstack(&none, nullptr) == 0)
      ::munmap(memory_, size);
  }
  signal_stack(const signal_stack&) = delete;
  signal_stack& operator=(const signal_stack&) = delete;

private:
  static constexpr std::size_t size = std::size_t{128} << 10U;
  void* memory_ =
      ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
};

/// Stays false in the guard and the archive reader, which run the same program.
std::atomic<bool> signal_stacks_wanted{false};

struct thread_start {
  void* (*function)(void*);
  void* argument;
};

void* run_with_signal_stack(void* owned) {
  const std::unique_ptr<thread_start> start(static_cast<thread_start*>(owned));
  const signal_stack stack;
  return start->function(start->argument);
}

} // namespace

void use_signal_stacks() {
  static const signal_stack of_main_thread;
  signal_stacks_wanted = true;
}

} // namespace holdfast::daemon

extern "C" int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*function)(void*),
                              void* argument) noexcept {
  using namespace holdfast::daemon;
  using create_function = int (*)(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
  static const auto create = reinterpret_cast<create_function>(::dlsym(RTLD_NEXT, "pthread_create"));
  if (!signal_stacks_wanted)
    return create(thread, attributes, function, argument);
  auto* start = new (std::nothrow) thread_start{function, argument};
  if (start == nullptr)
    return EAGAIN;
  const int error = create(thread, attributes, run_with_signal_stack, start);
  if (error != 0)
    delete start;
  return error;
}

#endif
