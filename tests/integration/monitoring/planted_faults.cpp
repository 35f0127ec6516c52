// Preloaded into a daemon by test_crash_reports.py. The file $PLANTED_FAULT names a fault that happens in the next sync of the log,
// which is a step of the actor log_writer. SIGRTMIN overflows the stack of the thread that receives it.
// In a base root named hung-disk, the report cannot be written.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cassert>
#include <csignal>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>

namespace {

volatile bool always = true;
int* volatile null_data = nullptr;
void (*volatile null_function)() = nullptr;

const char* fault_file() {
  const char* path = std::getenv("PLANTED_FAULT");
  return path != nullptr ? path : "";
}

[[gnu::noinline]] int planted_overflow() {
  volatile int frame[64] = {};
  return always ? planted_overflow() + frame[1] : 0;
}

[[gnu::noinline]] void throw_secret() {
  throw std::runtime_error("a-secret-in-an-exception");
}

/// The unwinder faults when it follows this return address.
[[gnu::noinline]] void corrupt_stack() {
  static_cast<volatile long*>(__builtin_frame_address(0))[1] = 0x4141;
  *null_data = 1;
}

[[gnu::noinline]] void planted_fault(std::string_view fault) noexcept {
  assert(fault != "assert");
  if (fault == "null")
    *null_data = 1;
  else if (fault == "call")
    null_function();
  else if (fault == "corrupt")
    corrupt_stack();
  else if (fault == "throw")
    throw_secret();
  else if (fault == "hang") {
    ::prctl(PR_SET_NAME, "hung");
    ::unlink(fault_file());
    while (always)
      ::pause();
  }
  always = true; // prevents tail calls
}

[[gnu::constructor]] void handle_overflow_signal() {
  std::signal(SIGRTMIN, [](int) { planted_overflow(); });
}

} // namespace

extern "C" int mkdir(const char* path, mode_t mode) noexcept {
  while (std::string_view(path).ends_with("/hung-disk/crashes"))
    ::pause();
  return ::mkdirat(AT_FDCWD, path, mode);
}

extern "C" int fdatasync(int fd) {
  std::array<char, 4096> text{};
  const auto link = "/proc/self/fd/" + std::to_string(fd);
  if (::readlink(link.c_str(), text.data(), text.size() - 1) > 0 &&
      std::string_view(text.data()).find("/wal/") != std::string_view::npos) {
    if (const int file = ::open(fault_file(), O_RDONLY | O_CLOEXEC); file >= 0) {
      const auto size = ::read(file, text.data(), text.size());
      ::close(file);
      planted_fault({text.data(), size < 0 ? 0 : static_cast<std::size_t>(size)});
    }
  }
  return static_cast<int>(::syscall(SYS_fdatasync, fd));
}
