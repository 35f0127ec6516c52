#include "actors/vip/guard/guard_keeper.hpp"

#include "actors/vip/guard/guard_worker.hpp"
#include "net/pass_descriptor.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <sys/capability.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <new>
#include <system_error>
#include <utility>

namespace holdfast::vip {

namespace {

/// Shorter than the soonest another member may take the address (the lease and its drift, 420 ms): a daemon
/// and a worker that were stopped together must be off by then.
constexpr mono_ns worker_silence_limit = 300 * mono_ms;
constexpr int watch_interval_ms = 10;
constexpr int idle_interval_ms = 250; ///< only to notice pauses
/// A worker this late with taking the address off is stopped or hung. With the margin of the lease (50 ms)
/// the address is off before the lease ends, whenever the worker was stopped.
constexpr mono_ns lateness_limit = 10 * mono_ms;
/// From the deadline to the end of the lease (vip_timing::margin).
constexpr mono_ns lease_margin = 50 * mono_ms;
constexpr mono_ns farewell_limit = 500 * mono_ms;
/// The same for the last heir. It gets longer, because no other follows it and a lock of the kernel may hold
/// it up.
constexpr mono_ns last_farewell_limit = 5000 * mono_ms;
constexpr mono_ns respawn_spacing = 50 * mono_ms;
constexpr char say_worker = 'W';
constexpr char say_pause = 'P';
constexpr char ask_replace = 'R';

keeper_pause decode_pause(std::span<const char, 1 + sizeof(keeper_pause)> text) {
  keeper_pause paused;
  std::memcpy(&paused, text.data() + 1, sizeof paused);
  return paused;
}

struct cap_free_it {
  void operator()(void* caps) const { cap_free(caps); }
};

/// Leaves the process with just these capabilities, for good.
bool keep_capabilities(std::span<const cap_value_t> wanted) {
  const std::unique_ptr<void, cap_free_it> held{cap_get_proc()};
  const std::unique_ptr<void, cap_free_it> next{cap_init()};
  if (!held || !next)
    return false;
  auto* set = static_cast<cap_t>(next.get());
  for (const auto cap : wanted) {
    cap_flag_value_t permitted = CAP_CLEAR;
    cap_get_flag(static_cast<cap_t>(held.get()), cap, CAP_PERMITTED, &permitted);
    if (permitted == CAP_SET) {
      cap_set_flag(set, CAP_PERMITTED, 1, &cap, CAP_SET);
      cap_set_flag(set, CAP_EFFECTIVE, 1, &cap, CAP_SET);
      cap_set_flag(set, CAP_INHERITABLE, 1, &cap, CAP_SET);
    }
  }
  if (cap_set_proc(set) != 0)
    return false;
  // Ambient, so that the operator's script can change addresses when the service does not run as root.
  for (const auto cap : wanted)
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, cap, 0, 0);
  return true;
}

/// Whatever this process starts never has a right beyond these. Otherwise a script of user 0 would get every
/// right that this process may still pass on, and a set-user-id program those of its owner.
void pass_on_no_more_than(std::span<const cap_value_t> wanted) {
  for (cap_value_t cap = 0; prctl(PR_CAPBSET_READ, cap) >= 0; ++cap) {
    if (std::find(wanted.begin(), wanted.end(), cap) == wanted.end())
      prctl(PR_CAPBSET_DROP, cap);
  }
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
}

void become_guard(const char* name) {
  prctl(PR_SET_NAME, name);
  // Tickets are secrets of a kind: no core file, no ptrace by others.
  prctl(PR_SET_DUMPABLE, 0);
  // A terminal, a service manager or a log rotation signals all processes of that name, but means the daemon.
  // The guard ends when the daemon has ended.
  for (int number = 1; number <= SIGRTMAX; ++number) {
    if (number != SIGCHLD)
      std::signal(number, SIG_IGN);
  }
}

class keeper {
public:
  keeper(net::unique_fd control, guard_page& page) : control_(std::move(control)), page_(page) {
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    sigprocmask(SIG_BLOCK, &child, &old_mask_);
    children_ = net::unique_fd{::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK)};
  }

  int run() {
    // The scripts of a killed worker become children of the keeper, which reaps them: the next worker waits
    // until they are gone.
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    spawn();
    while (worker_ > 0 || daemon_open_ || heir_owed())
      wait();
    return 0;
  }

private:
  void spawn() {
    std::array<int, 2> pair{};
    std::array<int, 2> pet{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()) != 0 ||
        ::pipe2(pet.data(), O_CLOEXEC | O_NONBLOCK) != 0)
      ::_exit(1);
    net::unique_fd daemon_end{pair[0]};
    net::unique_fd worker_end{pair[1]};
    pet_ = net::unique_fd{pet[0]};
    net::unique_fd pet_end{pet[1]};
    spawned_at_ = mono_now();
    last_pet_ = 0;
    worker_ = ::fork();
    if (worker_ == 0) {
      sigprocmask(SIG_SETMASK, &old_mask_, nullptr);
      control_ = net::unique_fd{};
      pet_ = net::unique_fd{};
      daemon_end = net::unique_fd{};
      become_guard("holdfast-guard");
      ::_exit(guard_worker{std::move(worker_end), std::move(pet_end), page_}.run());
    }
    if (worker_ > 0 && daemon_open_)
      hand_over(daemon_end.get());
  }

  void hand_over(int fd) {
    std::array<char, 1 + sizeof(pid_t)> text{say_worker};
    std::memcpy(text.data() + 1, &worker_, sizeof worker_);
    (void)net::send_descriptor(control_.get(), std::as_bytes(std::span(text)), fd,
                               MSG_NOSIGNAL | MSG_DONTWAIT);
  }

  void wait() {
    std::array<pollfd, 3> fds{{{daemon_open_ ? control_.get() : -1, POLLIN, 0},
                               {children_.get(), POLLIN, 0},
                               {pet_.get(), POLLIN, 0}}};
    // While nothing is held the keeper sleeps: an idle server is not woken a hundred times a second.
    const bool watch = last_pet_ != 0 || !daemon_open_ || worker_ <= 0;
    const int sleep_ms = watch ? watch_interval_ms : idle_interval_ms;
    ::poll(fds.data(), fds.size(), sleep_ms);
    if (fds[0].revents != 0)
      on_control();
    if (fds[2].revents != 0)
      on_pet();
    reap();
    const mono_ns now = mono_now();
    const mono_ns deadline = page_.deadline.load(std::memory_order_acquire);
    if (const auto paused = pauses_.observe(now, sleep_ms * mono_ms))
      on_pause(*paused, deadline);
    const bool late = deadline != 0 && now - deadline > lateness_limit;
    const bool overdue = late || now - last_pet_ > worker_silence_limit;
    if (worker_ > 0 && last_pet_ != 0 && overdue && now >= grace_until_) {
      if (now - pauses_.last().until <= worker_silence_limit)
        report({pauses_.last(), worker_});
      ::kill(worker_, SIGKILL);
      last_pet_ = 0;
    }
    if (worker_ > 0 && !daemon_open_ && now > farewell_until())
      ::kill(worker_, SIGKILL); // the daemon is gone, and the worker had its time to finish
    if (worker_ <= 0 && (daemon_open_ || heir_owed()) && now - spawned_at_ >= respawn_spacing) {
      replaced_ = !daemon_open_;
      spawn();
    }
  }

  /// The worker was probably paused too, and removes the address sooner than a new one could. It gets its
  /// usual time for that, unless killing it now can still remove the address within the lease.
  void on_pause(const pause_span& paused, mono_ns deadline) {
    report({paused});
    const mono_ns now = paused.until;
    const bool urgent = deadline != 0 && now >= deadline && now - deadline <= lease_margin;
    // A keeper that is paused again and again must still act: it grants no grace twice in a row.
    if (!urgent && paused.from >= grace_until_)
      grace_until_ = now + lateness_limit;
  }

  void report(const keeper_pause& paused) {
    std::array<char, 1 + sizeof paused> text{say_pause};
    std::memcpy(text.data() + 1, &paused, sizeof paused);
    (void)::send(control_.get(), text.data(), text.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  }

  /// Whether one more worker is due after the daemon's end: the last one was killed and may have left the
  /// address.
  [[nodiscard]] bool heir_owed() const { return unfinished_ && !replaced_; }

  /// How long the worker may go on after the daemon's end. It waits for the script that removes the address,
  /// and the script has a limit of its own.
  [[nodiscard]] mono_ns farewell_until() const {
    mono_ns script = 0;
    for (std::size_t i = 0; i < page_.used; ++i)
      script = std::max(script, page_.address(i).script_until.load(std::memory_order_acquire));
    const mono_ns itself = replaced_ ? spawned_at_ + last_farewell_limit : gone_at_ + farewell_limit;
    return std::max(itself, script == 0 ? 0 : script + farewell_limit);
  }

  void on_control() {
    char word = 0;
    const auto got = ::recv(control_.get(), &word, 1, MSG_DONTWAIT);
    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
      daemon_open_ = false;
      gone_at_ = mono_now();
    } else if (got == 1 && word == ask_replace && worker_ > 0) {
      ::kill(worker_, SIGKILL);
    }
  }

  void on_pet() {
    std::array<char, 64> words{};
    for (;;) {
      const auto got = ::read(pet_.get(), words.data(), words.size());
      if (got == 0) {
        // The worker is ending, and the kernel may take its time over that (closing a packet socket waits for
        // RCU). Its end is heard as SIGCHLD; a poll of this end would spin, and starve what it waits for.
        pet_ = net::unique_fd{};
        return;
      }
      if (got < 0)
        return;
      last_pet_ = words[static_cast<std::size_t>(got) - 1] == 'h' ? mono_now() : 0;
    }
  }

  void reap() {
    signalfd_siginfo info{};
    while (::read(children_.get(), &info, sizeof info) > 0) {
    }
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == worker_) {
        unfinished_ = !WIFEXITED(status) || WEXITSTATUS(status) != 0;
        worker_ = -1;
        last_pet_ = 0;
      }
    }
  }

  net::unique_fd control_;
  guard_page& page_;
  net::unique_fd children_;
  net::unique_fd pet_;
  sigset_t old_mask_{};
  pid_t worker_ = -1;
  mono_ns spawned_at_ = 0;
  mono_ns last_pet_ = 0;
  mono_ns gone_at_ = 0;
  pause_detector pauses_;
  mono_ns grace_until_ = 0;
  bool daemon_open_ = true;
  bool unfinished_ = false;
  bool replaced_ = false;
};

} // namespace

guard_handle::guard_handle(net::unique_fd control, pid_t keeper)
    : control_(std::move(control)), keeper_(keeper) {}

std::optional<guard_handle::worker> guard_handle::next_worker(bool& gone) {
  std::array<char, 1 + sizeof(keeper_pause)> text{};
  auto got = net::receive_descriptor(control_.get(), std::as_writable_bytes(std::span(text)), MSG_DONTWAIT);
  while (got.size > 0 && text[0] == say_pause) {
    pauses_.push_back(decode_pause(text));
    got = net::receive_descriptor(control_.get(), std::as_writable_bytes(std::span(text)), MSG_DONTWAIT);
  }
  gone = got.size == 0 || (got.size < 0 && errno != EAGAIN && errno != EINTR);
  if (!got.descriptor.valid() || text[0] != say_worker)
    return std::nullopt;
  worker made;
  std::memcpy(&made.pid, text.data() + 1, sizeof made.pid);
  made.channel = std::move(got.descriptor);
  return made;
}

std::vector<keeper_pause> guard_handle::take_pauses() {
  // A new worker stays queued for next_worker().
  std::array<char, 1 + sizeof(keeper_pause)> text{};
  while (::recv(control_.get(), text.data(), 1, MSG_DONTWAIT | MSG_PEEK) > 0 && text[0] == say_pause &&
         ::recv(control_.get(), text.data(), text.size(), MSG_DONTWAIT) > 0)
    pauses_.push_back(decode_pause(text));
  return std::exchange(pauses_, {});
}

void guard_handle::replace_worker() {
  (void)::send(control_.get(), &ask_replace, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

guard_handle start_guard() {
  std::array<int, 2> pair{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()) != 0)
    throw std::system_error{errno, std::generic_category(), "guard: socketpair"};
  net::unique_fd daemon_end{pair[0]};
  net::unique_fd keeper_end{pair[1]};
  const pid_t pid = ::fork();
  if (pid < 0)
    throw std::system_error{errno, std::generic_category(), "guard: fork"};
  if (pid > 0)
    return guard_handle{std::move(daemon_end), pid};
  daemon_end = net::unique_fd{};
  ::setsid(); // otherwise a terminal could stop the keeper together with the daemon (Ctrl-Z)
  become_guard("holdfast-keeper");
  // A guard that is scheduled late holds the address too long, so it gets real-time priority. Without the
  // right to that (CAP_SYS_NICE) the margin of the lease has to do.
  const sched_param urgent{.sched_priority = 1};
  (void)::sched_setscheduler(0, SCHED_RR, &urgent);
  static constexpr std::array<cap_value_t, 2> wanted{CAP_NET_ADMIN, CAP_NET_RAW};
  pass_on_no_more_than(wanted);
  (void)keep_capabilities(wanted);
  void* memory =
      ::mmap(nullptr, sizeof(guard_page), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED)
    ::_exit(1);
  ::_exit(keeper{std::move(keeper_end), *new (memory) guard_page}.run());
}

std::string drop_privileges(const std::string& user, bool keep_low_ports) {
  if (!user.empty()) {
    const auto* entry = ::getpwnam(user.c_str());
    if (entry == nullptr)
      return "there is no user '" + user + "' on this host";
    prctl(PR_SET_KEEPCAPS, 1);
    if (::initgroups(user.c_str(), entry->pw_gid) != 0 || ::setgid(entry->pw_gid) != 0 ||
        ::setuid(entry->pw_uid) != 0)
      return "cannot become user '" + user + "': " + std::strerror(errno);
  }
  if (::geteuid() != 0) {
    const std::array<cap_value_t, 1> low_ports{CAP_NET_BIND_SERVICE};
    if (!keep_capabilities(std::span(low_ports).first(keep_low_ports ? 1 : 0)))
      return std::string{"cannot drop capabilities: "} + std::strerror(errno);
    prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); // programs that the daemon runs get none
    return {};
  }
  // Without --user the daemon stays root for its files' sake, but may no longer touch the network's set-up.
  for (const cap_value_t cap : {CAP_NET_ADMIN, CAP_NET_RAW}) {
    if (prctl(PR_CAPBSET_DROP, cap) != 0)
      return std::string{"cannot drop capabilities: "} + std::strerror(errno);
  }
  const std::unique_ptr<void, cap_free_it> held{cap_get_proc()};
  auto* set = static_cast<cap_t>(held.get());
  static constexpr std::array<cap_value_t, 2> gone{CAP_NET_ADMIN, CAP_NET_RAW};
  for (const auto flag : {CAP_PERMITTED, CAP_EFFECTIVE, CAP_INHERITABLE})
    cap_set_flag(set, flag, gone.size(), gone.data(), CAP_CLEAR);
  return cap_set_proc(set) == 0 ? "" : std::string{"cannot drop capabilities: "} + std::strerror(errno);
}

} // namespace holdfast::vip
