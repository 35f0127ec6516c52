#include "tools/chaos/simulation/sandbox.hpp"

#include "tools/chaos/simulation/scheduler.hpp"

#include <fcntl.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/mount.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <fstream>
#include <iostream>
#include <system_error>
#include <thread>
#include <utility>

namespace holdfast::chaos::simulation {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

/// Real time. No turn computes for so long, even on a busy host.
constexpr auto longest_turn = 120s;

void require(bool done, const char* what) {
  if (!done)
    throw std::system_error(errno, std::generic_category(), what);
}

void enter_namespaces() {
  const std::array<std::pair<const char*, std::string>, 3> maps{
      {{"/proc/self/setgroups", "deny"},
       {"/proc/self/uid_map", "0 " + std::to_string(::geteuid()) + " 1"},
       {"/proc/self/gid_map", "0 " + std::to_string(::getegid()) + " 1"}}};
  // Root needs no user namespace, and would lose access to other users' folders in one.
  if (::geteuid() != 0) {
    require(::unshare(CLONE_NEWUSER) == 0, "create a user namespace");
    for (const auto& [path, text] : maps)
      require((std::ofstream(path) << text << std::flush).good(), "map the user to root");
  }
  require(::unshare(CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWUTS) == 0, "create namespaces");
}

/// Removes what the programs would inherit from the caller and the machine.
void reset_process() {
  require(::sethostname("simulation", 10) == 0, "set the host name");
  require(::personality(ADDR_NO_RANDOMIZE) >= 0, "turn off address randomization");
  constexpr rlimit descriptors{4096, 4096};
  require(::setrlimit(RLIMIT_NOFILE, &descriptors) == 0, "allow 4096 descriptors");
  ::umask(022);
  ::close_range(3, ~0U, 0);
  sigset_t none{};
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  for (int number = 1; number < SIGRTMIN; ++number)
    static_cast<void>(std::signal(number, SIG_DFL));
  // Passing the turn is several times faster on one processor, and if a woken thread does not preempt its waker.
  cpu_set_t one{};
  CPU_SET(static_cast<unsigned>(::sched_getcpu()), &one);
  require(::sched_setaffinity(0, sizeof one, &one) == 0, "choose a processor");
  const sched_param priority{};
  ::sched_setscheduler(0, SCHED_BATCH, &priority);
}

world& create_world(const sandbox& what) {
  require(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0, "make the mounts private");
  require(::mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) == 0, "mount /proc");
  require(::mount("tmpfs", "/run", "tmpfs", 0, "size=4g,nr_inodes=1m") == 0, "mount a tmpfs");
  fs::create_directories(run_path);
  for (const auto& [name, target] : what.links)
    fs::create_symlink(target, fs::path(home_path) / name);
  for (const auto* path : {world_path, writes_path})
    std::ofstream{path};
  std::ofstream(scenario_path) << what.scenario;
  fs::resize_file(world_path, sizeof(world));
  auto* mapped = map_world();
  require(mapped != nullptr, "map the shared state");
  const int readiness = ::epoll_create1(EPOLL_CLOEXEC);
  require(::dup3(readiness, readiness_fd, O_CLOEXEC) >= 0, "create an epoll instance");
  auto& all = *std::construct_at(mapped);
  random_source random{what.seed};
  all.schedule.state = random.next();
  all.entropy.state = random.next();
  all.preempt_one_in = std::int64_t{2} << random.below(5);
  all.stall_one_in = std::int64_t{64} << random.below(5);
  return all;
}

pid_t start_first_process(world& all, const sandbox& what) {
  auto& slot = all.slots.at(static_cast<std::size_t>(add_thread(all, {})));
  slot.is_main = true;
  const pid_t process = ::fork();
  require(process >= 0, "start a process");
  if (process != 0)
    return process;
  slot.process = ::getpid();
  std::vector<const char*> arguments;
  arguments.reserve(what.command.size() + 1);
  for (const auto& word : what.command)
    arguments.push_back(word.c_str());
  arguments.push_back(nullptr);
  const std::array<const char*, 5> settings{preload_setting, "PATH=/usr/bin:/bin", "OPENSSL_CONF=/dev/null",
                                            "TZ=UTC", nullptr};
  ::execve(arguments[0], const_cast<char* const*>(arguments.data()),
           const_cast<char* const*>(settings.data()));
  std::_Exit(127);
}

/// The monitor is process 1, and is not simulated. It passes the turn on for a process that has exited with it.
int monitor(world& all, pid_t first) {
  auto turn = all.turns.load();
  auto began = std::chrono::steady_clock::now();
  for (int status = 0;; std::this_thread::sleep_for(2ms)) {
    if (std::exchange(turn, all.turns) != turn) {
      began = std::chrono::steady_clock::now();
      continue;
    }
    if (::waitpid(first, &status, WNOHANG) == first)
      return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
    const auto& holder = all.slots.at(static_cast<std::size_t>(all.holder));
    const auto process = holder.process;
    if (process != first && process != 0 && has_exited(process, 0) && all.turns == turn) {
      remove_process(all, process);
      pass_turn(all);
    } else if (std::chrono::steady_clock::now() - began > longest_turn) {
      std::cout << "FAILED  a thread of process " << process << " on host " << holder.host
                << " has kept its turn for " << longest_turn.count()
                << " s: it loops, or waits in a call that the simulation does not replace\n";
      return 1;
    }
  }
}

int run_as_init(const sandbox& what) {
  require(::getpid() == 1, "enter a PID namespace");
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  reset_process();
  auto& all = create_world(what);
  const int status = monitor(all, start_first_process(all, what));
  ::kill(-1, SIGKILL); // the processes of this namespace
  if (status != 0 || what.keeps_passed_run) {
    std::error_code error;
    fs::copy(run_path, what.output, fs::copy_options::recursive | fs::copy_options::copy_symlinks, error);
    std::cout << "  kept: " << what.output.string() << (error ? " (in part: " + error.message() + ")" : "")
              << "\n";
  }
  return status;
}

} // namespace

int run_in_sandbox(const sandbox& what) {
  try {
    enter_namespaces();
    const pid_t init = ::fork();
    require(init >= 0, "start a process");
    if (init == 0)
      return run_as_init(what);
    int status = 0;
    while (::waitpid(init, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
  } catch (const std::system_error& error) {
    std::cerr << "skipped: the simulation cannot " << error.what()
              << ". It needs root or unprivileged user namespaces\n";
    return unavailable;
  }
}

} // namespace holdfast::chaos::simulation
