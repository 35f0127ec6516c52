#include "actors/transfer/unpack/reader_cage.hpp"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <vector>

namespace holdfast::transfer {

namespace {

#if defined(__x86_64__)
constexpr std::uint32_t own_architecture = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr std::uint32_t own_architecture = AUDIT_ARCH_AARCH64;
#else
#error "seccomp: name this architecture"
#endif

constexpr std::uint32_t refuse_call = SECCOMP_RET_ERRNO | EPERM;

constexpr std::array allowed_calls = {
    SYS_read,  SYS_write, SYS_lseek,      SYS_munmap,        SYS_mremap,    SYS_madvise,     SYS_brk,
    SYS_futex, SYS_exit,  SYS_exit_group, SYS_clock_gettime, SYS_getrandom, SYS_rt_sigreturn};

sock_filter load_word(std::size_t offset) {
  return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, static_cast<std::uint32_t>(offset));
}
sock_filter end_with(std::uint32_t verdict) {
  return BPF_STMT(BPF_RET | BPF_K, verdict);
}
/// Goes on with the next instruction when equal, else passes over one.
sock_filter if_equal(std::uint32_t value) {
  return BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1);
}

/// The numbers of x32 calls have a bit of their own, so they equal none of these.
std::vector<sock_filter> reader_filter() {
  std::vector<sock_filter> out = {load_word(offsetof(seccomp_data, arch)),
                                  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, own_architecture, 1, 0),
                                  end_with(SECCOMP_RET_KILL_PROCESS), load_word(offsetof(seccomp_data, nr))};
  for (const auto call : allowed_calls) {
    out.push_back(if_equal(static_cast<std::uint32_t>(call)));
    out.push_back(end_with(SECCOMP_RET_ALLOW));
  }
  // Memory, but none that can be run. The lower half of the argument: little endian.
  out.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mmap, 0, 3));
  out.push_back(load_word(offsetof(seccomp_data, args) + 2 * sizeof(std::uint64_t)));
  out.push_back(BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_EXEC, 1, 0));
  out.push_back(end_with(SECCOMP_RET_ALLOW));
  out.push_back(end_with(refuse_call));
  return out;
}

} // namespace

void shut_reader_in() {
#ifdef __SANITIZE_ADDRESS__
  constexpr rlim_t most_memory = RLIM_INFINITY; // the sanitizer's shadow memory counts against the limit
#else
  constexpr rlim_t most_memory = rlim_t{1} << 30;
#endif
  const rlimit memory{most_memory, most_memory};
  const rlimit no_core{0, 0};
  auto filter = reader_filter();
  const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
  if (::setrlimit(RLIMIT_DATA, &memory) != 0 || ::setrlimit(RLIMIT_CORE, &no_core) != 0 ||
      ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program, 0, 0) != 0)
    throw std::runtime_error("the archive reader cannot be sandboxed");
}

} // namespace holdfast::transfer
