#include "tools/holdfastd/crash/crash_handler.hpp"

#include "actors/runtime/running_actor.hpp"
#include "tools/holdfastd/crash/report_text.hpp"
#include "tools/holdfastd/crash/signal_stacks.hpp"
#include "tools/holdfastd/log/log_setup.hpp"
#include "tools/holdfastd/own_ends.hpp"
#include "util/unique_fd.hpp"

#include <cxxabi.h>
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csetjmp>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <typeinfo>
#include <utility>

namespace holdfast::daemon {

namespace {

/// For the whole report, whatever hangs. It is below the unit's TimeoutAbortSec.
constexpr unsigned report_limit_s = 4;
constexpr std::chrono::milliseconds other_threads_limit{500};

struct captured_thread {
  thread_state state;
  std::atomic<bool> complete{false};
};

/// Static and trivially destructible, because a handler cannot allocate and may run during exit().
struct crash_state {
  std::span<const loaded_module> modules;
  std::atomic<const char*> folder{nullptr};
  std::atomic<const char*> file{nullptr};
  std::atomic<int> signal{0}; ///< the first one; the thread that sets it writes the report
  thread_state reporter;
  std::array<captured_thread, 24> others;
  std::atomic<std::size_t> others_used{0};
  std::atomic<std::size_t> stopped_threads{0};
  crash_text text;
};
constinit crash_state crash;

constinit thread_local bool in_crash_handler = false;
constinit thread_local sigjmp_buf* fault_recovery = nullptr;
constinit thread_local const char* uncaught_exception_type = "";

/// A step that faults on corrupt memory is abandoned, and the report continues.
template <class Step>
[[gnu::noinline]] void survive_faults(const Step& step) {
  sigjmp_buf recovery;
  if (sigsetjmp(recovery, 1) == 0) {
    fault_recovery = &recovery;
    step();
  }
  fault_recovery = nullptr;
}

/// The process is dying, so it can spare its standard input when it has run out of descriptors.
net::unique_fd open_in_crash(const char* path, int flags) {
  int opened = ::open(path, flags | O_CLOEXEC, 0600);
  if (opened < 0 && errno == EMFILE) {
    ::close(STDIN_FILENO);
    opened = ::open(path, flags | O_CLOEXEC, 0600);
  }
  return net::unique_fd(opened);
}

void capture_stack(thread_state& into, const siginfo_t& signal, ucontext_t& context) {
  std::optional<std::uintptr_t> fault_address;
  if (signal.si_signo == SIGSEGV && !sent_by_process(signal))
    fault_address = reinterpret_cast<std::uintptr_t>(signal.si_addr);
  const auto registers = context.uc_mcontext;
  survive_faults([&] { capture_backtrace(into, context, fault_address); });
  context.uc_mcontext = registers;
}

/// For a thread that gets a signal while another writes the report. Worker pools are left out.
[[noreturn]] void capture_and_stop(const siginfo_t& signal, ucontext_t& context) {
  thread_state own;
  survive_faults([&] { capture_identity(own); });
  const bool serves_fast_path = std::string_view(own.name.data()).starts_with("loop ");
  if (serves_fast_path || runtime::this_thread_actors.ever_ran()) {
    capture_stack(own, signal, context);
    if (const auto slot = crash.others_used++; slot < crash.others.size()) {
      crash.others[slot].state = own;
      crash.others[slot].complete = true;
    }
  }
  ++crash.stopped_threads;
  for (;;)
    ::pause();
}

/// The allocator's threads block all signals, and the log's thread must still write what is queued.
bool must_keep_running(std::string_view thread_id) {
  text_buffer<64> path;
  const net::unique_fd file(
      ::open(path.add("/proc/self/task/").add(thread_id).add("/comm").c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 32> bytes{};
  const auto size = ::read(file.get(), bytes.data(), bytes.size());
  const std::string_view name(bytes.data(), size < 0 ? 0 : static_cast<std::size_t>(size));
  return name == "stderr\n" || name.starts_with("jemalloc");
}

/// A signal from outside, such as the watchdog's, arrives at an arbitrary thread. The one that hangs is usually another.
void capture_other_threads(int signal) {
  const auto threads = open_in_crash("/proc/self/task", O_RDONLY | O_DIRECTORY);
  std::size_t signalled = 0;
  alignas(dirent64) std::array<char, 4096> entries{};
  for (ssize_t size = 0; (size = ::getdents64(threads.get(), entries.data(), entries.size())) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + at);
      at += entry->d_reclen;
      const std::string_view name = entry->d_name;
      pid_t id = 0;
      std::from_chars(name.begin(), name.end(), id);
      if (id > 0 && id != ::gettid() && !must_keep_running(name) && ::tgkill(::getpid(), id, signal) == 0)
        ++signalled;
    }
  }
  const auto until = std::chrono::steady_clock::now() + other_threads_limit;
  while (crash.stopped_threads < signalled && std::chrono::steady_clock::now() < until)
    ::poll(nullptr, 0, 1);
}

void describe_threads() {
  const auto describe = [](const thread_state& thread) {
    survive_faults([&] { describe_thread(crash.text, thread, crash.modules); });
    if (!crash.text.view().ends_with('\n'))
      crash.text.add("\n");
  };
  describe(crash.reporter);
  for (const bool with_actor : {true, false}) { // the text has a limit
    for (const auto& other : crash.others) {
      if (other.complete && other.state.actor.view().empty() != with_actor)
        describe(other.state);
    }
  }
}

void write_report_file(std::string_view text) {
  const char* path = crash.file;
  if (path == nullptr)
    return;
  ::mkdir(crash.folder, 0700);
  ::unlink(path);
  const auto file = open_in_crash(path, O_WRONLY | O_CREAT | O_EXCL);
  for (ssize_t size = 0; !text.empty() && (size = ::write(file.get(), text.data(), text.size())) > 0;)
    text.remove_prefix(static_cast<std::size_t>(size));
}

void change_signal_mask(int how, int signal) {
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, signal);
  ::pthread_sigmask(how, &one, nullptr);
}

/// The kernel discards a signal with the default action that process 1 sends to itself (pid_namespaces(7)). The exit status is
/// then the one that a shell reports for the signal.
[[noreturn]] void end_process(int) {
  const int signal = crash.signal;
  std::signal(signal, SIG_DFL);
  change_signal_mask(SIG_UNBLOCK, signal);
  ::raise(signal);
  ::_exit(128 + signal);
}

void write_report(const siginfo_t& signal, ucontext_t& context) {
  survive_faults([] { capture_identity(crash.reporter); });
  capture_stack(crash.reporter, signal, context);
  if (sent_by_process(signal) && signal.si_pid != ::getpid())
    capture_other_threads(signal.si_signo);
  survive_faults(
      [&] { describe_crash(crash.text, signal, uncaught_exception_type, crash.modules.front().build_id); });
  describe_threads();
  // The log comes first, because a disk that hangs is a likely reason for the watchdog's signal.
  survive_faults([] { log_in_signal_handler(crash.text.view()); });
  // If this thread now waits for that disk, another must take the alarm.
  change_signal_mask(SIG_BLOCK, SIGALRM);
  write_report_file(crash.text.view());
  note_own_end();
}

void on_fatal_signal(int number, siginfo_t* signal, void* context) {
  if (std::exchange(in_crash_handler, true)) {
    if (sent_by_process(*signal))
      return;
    if (fault_recovery != nullptr)
      siglongjmp(*fault_recovery, 1);
    end_process(0);
  }
  if (int none = 0; !crash.signal.compare_exchange_strong(none, number))
    capture_and_stop(*signal, *static_cast<ucontext_t*>(context));
  std::signal(SIGALRM, end_process);
  change_signal_mask(SIG_UNBLOCK, SIGALRM);
  ::alarm(report_limit_s);
  write_report(*signal, *static_cast<ucontext_t*>(context));
  // A faulting instruction is repeated, which ends process 1 too and dumps core. If it is not, the alarm ends the process.
  if (::getpid() == 1 && sent_by_process(*signal))
    end_process(0);
  // The signal stays pending until this handler returns, so a core dump shows the original registers and fault address.
  change_signal_mask(SIG_BLOCK, number);
  std::signal(number, SIG_DFL);
  if (::syscall(SYS_rt_tgsigqueueinfo, ::getpid(), ::gettid(), number, signal) != 0)
    ::raise(number);
}

/// The default handler would print what().
[[noreturn]] void on_terminate() {
  if (const auto* type = abi::__cxa_current_exception_type())
    uncaught_exception_type = type->name();
  std::abort();
}

} // namespace

void install_crash_handler() {
  static const auto* const modules = new std::vector(map_loaded_modules()); // never freed
  crash.modules = *modules;
  prepare_unwinder();
  use_signal_stacks();
  std::set_terminate(on_terminate);
  for (const int number : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) {
    struct sigaction action {};
    ::sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN)
      continue; // a sanitizer's report says more
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER | SA_RESTART;
    ::sigaction(number, &action, nullptr);
  }
}

void write_crash_report_to(const std::filesystem::path& file) {
  // Never freed, because a crash may happen during exit().
  static const auto* const folder = new std::string(file.parent_path());
  static const auto* const path = new std::string(file);
  crash.folder = folder->c_str();
  crash.file = path->c_str();
}

} // namespace holdfast::daemon
