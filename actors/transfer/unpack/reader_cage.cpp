#include "actors/transfer/unpack/reader_cage.hpp"

#include <seccomp.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <cerrno>
#include <memory>
#include <stdexcept>

namespace holdfast::transfer {

namespace {

/// Calls of other architectures, x32 included, kill the process: that is libseccomp's default.
bool load_reader_filter() {
  const std::unique_ptr<void, void (*)(void*)> filter(::seccomp_init(SCMP_ACT_ERRNO(EPERM)),
                                                      ::seccomp_release);
  if (!filter)
    return false;
  for (const int call :
       {SCMP_SYS(read), SCMP_SYS(write), SCMP_SYS(lseek), SCMP_SYS(munmap), SCMP_SYS(mremap),
        SCMP_SYS(madvise), SCMP_SYS(brk), SCMP_SYS(futex), SCMP_SYS(exit), SCMP_SYS(exit_group),
        SCMP_SYS(clock_gettime), SCMP_SYS(getrandom), SCMP_SYS(rt_sigreturn)}) {
    if (::seccomp_rule_add(filter.get(), SCMP_ACT_ALLOW, call, 0) != 0)
      return false;
  }
#ifdef __SANITIZE_ADDRESS__
  // The sanitizer calls this whenever an exception is thrown, and aborts if it fails.
  if (::seccomp_rule_add(filter.get(), SCMP_ACT_ALLOW, SCMP_SYS(sigaltstack), 0) != 0)
    return false;
#endif
  const scmp_arg_cmp not_executable{2, SCMP_CMP_MASKED_EQ, PROT_EXEC, 0};
  return ::seccomp_rule_add_array(filter.get(), SCMP_ACT_ALLOW, SCMP_SYS(mmap), 1, &not_executable) == 0 &&
         ::seccomp_load(filter.get()) == 0; // also sets no_new_privs
}

} // namespace

void shut_reader_in() {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  constexpr rlim_t most_memory = RLIM_INFINITY; // the sanitizer's shadow memory counts against the limit
#else
  constexpr rlim_t most_memory = rlim_t{1} << 30;
#endif
  const rlimit memory{most_memory, most_memory};
  const rlimit no_core{0, 0};
  if (::setrlimit(RLIMIT_DATA, &memory) != 0 || ::setrlimit(RLIMIT_CORE, &no_core) != 0 ||
      !load_reader_filter())
    throw std::runtime_error("the archive reader cannot be sandboxed");
}

} // namespace holdfast::transfer
