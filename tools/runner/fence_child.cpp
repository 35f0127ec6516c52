#include "tools/runner/fence_child.hpp"

#include "tools/runner/stop_sequence.hpp"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <climits>
#include <csignal>
#include <cstring>
#include <ctime>

namespace holdfast::cli {

namespace {

constexpr int fence_failed = 125;
constexpr unsigned capability_bits = 64;

/// The value of SIGRTMIN from the fence to init for a stop: minus the milliseconds until SIGKILL. A positive value is a signal for
/// the first process.
int stop_within(std::chrono::nanoseconds time) {
  return -static_cast<int>(std::clamp<std::int64_t>(time / std::chrono::milliseconds(1), 0, INT_MAX));
}

void write_error(std::initializer_list<const char*> parts) {
  for (const char* part : parts) {
    if (::write(STDERR_FILENO, part, std::strlen(part)) < 0)
      break;
  }
}

[[noreturn]] void exit_with_error(int status, const char* action, const char* object = "") {
  write_error({"Error: cannot ", action, object, ": ", ::strerrordesc_np(errno), "\n"});
  ::_exit(status);
}

void check_call(bool succeeded, const char* action) {
  if (!succeeded)
    exit_with_error(fence_failed, action);
}

/// Once the program may run, a normal exit of the fence tells the caller that it is gone.
void require_or_die(bool succeeded) {
  if (!succeeded)
    ::kill(::getpid(), SIGKILL);
}

int shell_status(int wait_status) {
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
}

int open_pidfd(pid_t pid) {
  return static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
}

timespec to_timespec(std::chrono::nanoseconds span) {
  return {span / std::chrono::seconds(1), (span % std::chrono::seconds(1)).count()};
}

bool write_proc(const char* path, std::string_view content) {
  const net::unique_fd file(::open(path, O_WRONLY | O_CLOEXEC));
  return ::write(file.get(), content.data(), content.size()) == std::ssize(content);
}

void close_other_descriptors(const fence_launch& launch) {
  const auto& options = launch.options;
  if (options.output >= 0)
    check_call(::dup2(options.output, STDOUT_FILENO) >= 0 && ::dup2(options.output, STDERR_FILENO) >= 0,
               "redirect the output");
  const int last = std::max(launch.channel, std::ranges::max(options.descriptors));
  for (int fd = 0; fd < last; ++fd) {
    if (fd != launch.channel && std::ranges::count(options.descriptors, fd) == 0)
      ::close(fd);
  }
  ::closefrom(last + 1);
}

void switch_account(const service_account& account) {
  ::setsid();
  check_call(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0, "set no_new_privs");
  if (::geteuid() != 0)
    return;
  // Either of these two would let root leave the fence.
  const std::uint64_t kept =
      account.uid == 0 ? ~(1ULL << CAP_SYS_ADMIN | 1ULL << CAP_SYS_PTRACE) : account.capabilities;
  for (unsigned bit = 0; bit < capability_bits; ++bit)
    check_call((kept >> bit & 1U) != 0 || ::prctl(PR_CAPBSET_DROP, bit, 0, 0, 0) == 0 || errno == EINVAL,
               "drop a capability");
  if (account.uid == 0)
    return;
  check_call(::prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) == 0 &&
                 ::setgroups(account.groups.size(), account.groups.data()) == 0 &&
                 ::setgid(account.gid) == 0 && ::setuid(account.uid) == 0,
             "change the user");
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  const auto low = static_cast<std::uint32_t>(kept);
  const auto high = static_cast<std::uint32_t>(kept >> 32U);
  std::array<__user_cap_data_struct, 2> sets{{{low, low, low}, {high, high, high}}};
  check_call(::syscall(SYS_capset, &header, sets.data()) == 0, "grant the capabilities");
  for (unsigned bit = 0; bit < capability_bits; ++bit)
    check_call((kept >> bit & 1U) == 0 || ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, bit, 0, 0) == 0,
               "grant a capability");
}

/// A remount replaces all flags, so those that restrict the mount are given again.
void make_writable(const char* path, bool own_mounts) {
  struct statvfs mounted {};
  if (::statvfs(path, &mounted) != 0)
    exit_with_error(fence_failed, "use the writable path ", path);
  if ((mounted.f_flag & ST_RDONLY) == 0)
    return;
  static_assert(int{ST_NOSUID} == MS_NOSUID && int{ST_NODEV} == MS_NODEV && int{ST_NOEXEC} == MS_NOEXEC);
  const auto kept = mounted.f_flag & (ST_NOSUID | ST_NODEV | ST_NOEXEC);
  if (!own_mounts || ::mount(path, path, nullptr, MS_BIND | MS_REC, nullptr) != 0 ||
      ::mount(nullptr, path, nullptr, MS_REMOUNT | MS_BIND | kept, nullptr) != 0)
    exit_with_error(fence_failed, "remount the writable path ", path);
}

/// Call it inside the PID namespace.
void set_up_mounts(const fence_options& options) {
  const bool own_mounts =
      ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0;
  // A matching /proc is a convenience. Some containers forbid the mount, and the fence holds without it.
  if (own_mounts)
    ::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr);
  for (const auto& path : options.writable_paths)
    make_writable(path.c_str(), own_mounts);
}

/// Programs put their PID into file names and PID files, so it should differ between jobs and runs. It is 2 if this fails.
void set_next_pid(pid_t next) {
  std::array<char, 16> digits{};
  const auto* end = std::to_chars(digits.begin(), digits.end(), std::max(next - 1, 1)).ptr;
  write_proc("/proc/sys/kernel/ns_last_pid", {digits.data(), end});
}

[[noreturn]] void become_program(const fence_launch& launch) {
  if (launch.options.account)
    switch_account(*launch.options.account);
  if (launch.options.joins != 0) // it has no init of its own, and the change of user has cleared this
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  check_call(launch.options.directory.empty() || ::chdir(launch.options.directory.c_str()) == 0,
             "enter the working directory");
  for (int number = 1; number < NSIG; ++number) {
    // A command keeps what nohup has set. A service must not, because a shell cannot trap a signal that it inherits as ignored.
    if (std::signal(number, SIG_DFL) == SIG_IGN && !launch.options.account &&
        (number != SIGPIPE || launch.options.ignores_sigpipe))
      static_cast<void>(std::signal(number, SIG_IGN));
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::execvpe(launch.arguments[0], launch.arguments.data(), launch.environment.data());
  exit_with_error(errno == ENOENT ? 127 : 126, "run ", launch.arguments[0]);
}

/// PID 1 of the namespace. Its exit kills the processes that remain.
class init_process {
public:
  init_process(const fence_launch& launch, pid_t program)
      : options_(launch.options), program_(program), stop_(options_, program, launch.signalled_at) {}

  [[noreturn]] void run() {
    for (;;) {
      await_signal();
      const bool alone = reap();
      if (stop_.advance() && !std::exchange(warned_, true))
        write_error({"warning: the first process has not exited, so the others get the stop signal. To send "
                     "it at once or to wait, set ",
                     options_.account ? "stop_mode" : "--stop-mode", " to all or first\n"});
      if (!result_)
        continue;
      if (alone || (leave_at_ && boot_now() >= *leave_at_))
        ::_exit(*result_);
      if (stop_.has_begun() || boot_now() < stop_at_)
        continue;
      if (stop_at_.count() != 0)
        write_error({"warning: stopping the processes that the command has left in the background\n"});
      leave_at_ = boot_now() + options_.stop_time;
      stop_.begin(options_.stop_time);
    }
  }

private:
  void await_signal() {
    sigset_t all;
    ::sigfillset(&all);
    const auto until = !result_ ? stop_.next_step() : stop_.has_begun() ? leave_at_ : std::optional(stop_at_);
    const auto left = to_timespec(std::max(until.value_or(boot_time(0)) - boot_now(), boot_time(0)));
    siginfo_t info{};
    const int number = ::sigtimedwait(&all, &info, until ? &left : nullptr);
    if (number == SIGRTMIN && info.si_code == SI_QUEUE) // only the fence queues signals
      obey(info.si_value.sival_int);
    else if (number > 0 && (info.si_code == SI_USER || number == SIGHUP))
      group_signal_at_.at(static_cast<std::size_t>(number)) = boot_now();
  }

  void obey(int number) {
    if (number <= 0)
      return stop_.begin(std::chrono::milliseconds(-number));
    // A signal for the whole process group has reached the program already, and the caller forwards it too.
    const auto received = std::exchange(group_signal_at_.at(static_cast<std::size_t>(number)), boot_time(0));
    const bool duplicate = boot_now() - received < forwarded_within && ::getpgid(program_) == ::getpgid(0);
    if (!result_ && !duplicate)
      ::kill(program_, number);
  }

  /// True if no child is left.
  bool reap() {
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0) {
      if (ended != program_ || result_)
        continue;
      result_ = shell_status(status);
      stop_.first_exited(WIFSIGNALED(status));
      if (WIFEXITED(status) && options_.finish_time.count() != 0)
        stop_at_ = boot_now() + options_.finish_time;
    }
    return ended < 0;
  }

  static constexpr std::chrono::seconds forwarded_within{1};

  const fence_options& options_;
  pid_t program_;
  stop_sequence stop_;
  bool warned_ = false;
  std::optional<int> result_;
  boot_time stop_at_{0};              ///< for the other processes, once there is a result; 0: at once
  std::optional<boot_time> leave_at_; ///< only if the program has exited by itself; the caller times a stop
  std::array<boot_time, NSIG> group_signal_at_{};
};

[[noreturn]] void become_init(const fence_launch& launch, int fence_pidfd, pid_t fence_pid) {
  check_call(::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "set the parent-death signal");
  pollfd fence{fence_pidfd, POLLIN, 0};
  if (::poll(&fence, 1, 0) != 0) // it died before the prctl
    ::_exit(fence_failed);
  ::close(launch.channel);
  set_up_mounts(launch.options);
  if (launch.options.joins != 0)
    become_program(launch);
  require_or_die(::getpid() == 1); // elsewhere, kill(-1) would reach other programs
  set_next_pid(fence_pid);
  const pid_t program = ::fork();
  check_call(program >= 0, "fork");
  if (program == 0)
    become_program(launch);
  init_process(launch, program).run();
}

void create_namespace(const fence_launch& launch) {
  check_call(::unshare(CLONE_NEWPID) == 0 || (::unshare(CLONE_NEWUSER | CLONE_NEWPID) == 0 &&
                                              write_proc("/proc/self/setgroups", "deny") &&
                                              write_proc("/proc/self/uid_map", launch.uid_map) &&
                                              write_proc("/proc/self/gid_map", launch.gid_map)),
             "create the PID namespace of the fence (run as root, or allow user namespaces)");
}

void join_namespace(const fence_launch& launch) {
  const net::unique_fd pids(::open(launch.joined_pid_namespace.c_str(), O_RDONLY | O_CLOEXEC));
  const net::unique_fd users(::open(launch.joined_user_namespace.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat own {};
  struct stat other {};
  check_call(::stat("/proc/self/ns/pid", &own) == 0 && ::fstat(pids.get(), &other) == 0 &&
                 own.st_ino != other.st_ino &&
                 (::setns(pids.get(), CLONE_NEWPID) == 0 ||
                  (::setns(users.get(), CLONE_NEWUSER) == 0 && ::setns(pids.get(), CLONE_NEWPID) == 0)),
             "join the PID namespace of the program");
}

class fence_state {
public:
  explicit fence_state(const fence_launch& launch)
      : channel_(launch.channel), grace_(launch.options.grace), stop_time_(launch.options.stop_time),
        joined_(launch.options.joins != 0) {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = SIGKILL;
    check_call(::timer_create(CLOCK_BOOTTIME, &event, &timer_) == 0, "create a timer");
    arm(launch.options.deadline);
    if (counts_down() && boot_now() >= deadline_ - grace_) {
      report_expiry();
      ::_exit(fence_failed);
    }
  }

  /// Returns when init has exited.
  void supervise(pid_t init) {
    init_ = init;
    std::array<pollfd, 2> watched{{{channel_, POLLIN, 0}, {open_pidfd(init), POLLIN, 0}}};
    require_or_die(watched[1].fd >= 0);
    while (watched[1].revents == 0) {
      const auto left = to_timespec(std::max(deadline_ - grace_ - boot_now(), boot_time(0)));
      if (::ppoll(watched.data(), watched.size(), counts_down() ? &left : nullptr, nullptr) == 0)
        expire();
      else if (watched[0].revents != 0 && !take_order())
        watched[0].fd = -1;
    }
    if (joined_) // its process group, whose ID stays reserved until waitpid
      ::kill(-init, SIGKILL);
  }

private:
  [[nodiscard]] bool counts_down() const { return deadline_.count() != 0 && !expired_; }

  void arm(boot_time deadline) {
    deadline_ = deadline;
    const itimerspec when{{}, to_timespec(deadline)};
    require_or_die(::timer_settime(timer_, TIMER_ABSTIME, &when, nullptr) == 0);
  }

  void report_expiry() const { ::send(channel_, "x", 1, MSG_DONTWAIT | MSG_NOSIGNAL); }

  void forward(int number) const {
    if (number == SIGKILL || joined_)
      ::kill(init_, SIGKILL);
    else
      ::sigqueue(init_, SIGRTMIN, {.sival_int = number});
  }

  void expire() {
    if (std::exchange(expired_, true))
      return;
    if (deadline_.count() == 0)
      arm(boot_now() + grace_);
    report_expiry();
    forward(stop_within(deadline_ - boot_now()));
  }

  /// False if the caller is gone.
  bool take_order() {
    fence_order order;
    const bool connected = ::recv(channel_, &order, sizeof order, 0) == sizeof order;
    if (!connected || order.what == fence_order::action::expire)
      expire();
    else if (order.what == fence_order::action::signal)
      forward(static_cast<int>(order.value));
    else if (order.what == fence_order::action::stop)
      forward(stop_within(stop_time_));
    else if (counts_down())
      arm(std::max(deadline_, boot_time(order.value)));
    return connected;
  }

  int channel_;
  std::chrono::nanoseconds grace_;
  std::chrono::nanoseconds stop_time_;
  bool joined_; ///< `init_` is the program itself
  timer_t timer_{};
  boot_time deadline_{0};
  pid_t init_ = 0;
  bool expired_ = false;
};

} // namespace

void become_fence(const fence_launch& launch) {
  ::prctl(PR_SET_NAME, "holdfast-fence");
  close_other_descriptors(launch);
  fence_state fence(launch);
  if (launch.options.joins != 0)
    join_namespace(launch);
  else
    create_namespace(launch);
  const pid_t own_pid = ::getpid();
  const int self = open_pidfd(own_pid);
  check_call(self >= 0, "open a pidfd");
  const pid_t init = ::fork();
  check_call(init >= 0, "fork");
  if (init == 0)
    become_init(launch, self, own_pid);
  ::send(launch.channel, &fence_started, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
  fence.supervise(init);
  int status = 0;
  require_or_die(::waitpid(init, &status, 0) == init); // returns only when the namespace is empty
  ::_exit(shell_status(status));
}

} // namespace holdfast::cli
