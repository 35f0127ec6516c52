#include "actors/vip/guard/script_runner.hpp"

#include "actors/vip/guard/script_file.hpp"
#include "util/unique_fd.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace holdfast::vip {

namespace {

constexpr std::size_t longest_output = 200;
constexpr int most_reads = 64;
constexpr mono_ns look_interval = 50 * mono_ms;
/// How often to look where no descriptor tells of the end. The guard has real-time priority: without a sleep
/// in between it would keep the processes from running that it waits for.
constexpr mono_ns close_look_interval = 2 * mono_ms;

/// A shell function in the place of sudo, which runs what follows it. The script in dr-provision's HA chapter
/// calls sudo. The real one cannot work here, because the guard's children never get further rights; and it
/// is not needed, because theirs include changing addresses.
const std::string sudo = R"(() { while case ${1-} in -*) ;; *) false ;; esac; do shift; done; "$@"; })";

/// The script's environment. The daemon's own is not passed on, because it may lead a script astray. The last
/// entry is the form in which bash takes a function.
const std::array<std::string, 5> environment{
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/", "LANG=C.UTF-8",
    "SHELL=/bin/sh", "BASH_FUNC_sudo%%=" + sudo};

/// As exec wants them.
template <std::size_t N>
std::array<char*, N + 1> pointers_to(std::array<std::string, N>& words) {
  std::array<char*, N + 1> out{};
  std::transform(words.begin(), words.end(), out.begin(), [](std::string& word) { return word.data(); });
  return out;
}

std::string trimmed(const std::string& text) {
  return text.substr(0, text.find_last_not_of(" \n") + 1);
}

struct spawn_actions {
  posix_spawn_file_actions_t raw;
  spawn_actions() { posix_spawn_file_actions_init(&raw); }
  ~spawn_actions() { posix_spawn_file_actions_destroy(&raw); }
  spawn_actions(const spawn_actions&) = delete;
  spawn_actions& operator=(const spawn_actions&) = delete;
};

struct spawn_attributes {
  posix_spawnattr_t raw;
  explicit spawn_attributes(bool removes) {
    posix_spawnattr_init(&raw);
    // A process group of its own, so that a time-out ends everything the script started.
    // At ordinary priority, whatever the guard's own is.
    posix_spawnattr_setflags(&raw, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSCHEDULER);
    const sched_param ordinary{.sched_priority = 0};
    posix_spawnattr_setschedpolicy(&raw, SCHED_OTHER);
    posix_spawnattr_setschedparam(&raw, &ordinary);
    sigset_t defaults;
    sigfillset(&defaults);
    // A removal goes on while a service manager ends the daemon's processes: it keeps ignoring these signals,
    // as the guard does.
    if (removes) {
      for (const int number : {SIGTERM, SIGINT, SIGHUP})
        sigdelset(&defaults, number);
    }
    posix_spawnattr_setsigdefault(&raw, &defaults);
    posix_spawnattr_setpgroup(&raw, 0);
  }
  ~spawn_attributes() { posix_spawnattr_destroy(&raw); }
  spawn_attributes(const spawn_attributes&) = delete;
  spawn_attributes& operator=(const spawn_attributes&) = delete;
};

} // namespace

/// A background process would die of SIGPIPE once nobody reads the pipe. The reader exits when the last writer does.
void script_runner::discard_output(net::unique_fd pipe) {
  ::fcntl(pipe.get(), F_SETFL, 0);
  spawn_actions actions;
  posix_spawn_file_actions_adddup2(&actions.raw, pipe.get(), 3);
  for (const int standard : {0, 1, 2})
    posix_spawn_file_actions_addopen(&actions.raw, standard, "/dev/null", O_RDWR, 0);
  posix_spawn_file_actions_addchdir_np(&actions.raw, "/");
  const spawn_attributes attributes(false);
  std::array<std::string, 3> words{"/bin/sh", "-c", "exec cat <&3"};
  auto own = environment;
  pid_t reader = 0;
  if (::posix_spawn(&reader, "/bin/sh", &actions.raw, &attributes.raw, pointers_to(words).data(),
                    pointers_to(own).data()) == 0)
    readers_.push_back(reader);
  std::erase_if(readers_, [](pid_t one) { return ::waitpid(one, nullptr, WNOHANG) != 0; });
}

mono_ns mono_now() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1'000'000'000LL + now.tv_nsec;
}

bool script_runner::start(mono_ns now, const std::string& script, const std::string& action,
                          const std::string& interface, const std::string& cidr, std::string& why) {
  if (const auto defect = script_defect(script); !defect.empty()) {
    why = fmt::format("{} {}", script, defect);
    return false;
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) {
    why = fmt::format("{} cannot be run: {}", script, std::strerror(errno));
    return false;
  }
  output_ = net::unique_fd{ends[0]};
  const net::unique_fd write_end{ends[1]};
  ::fcntl(write_end.get(), F_SETFL, 0); // programs do not expect EAGAIN from their output
  std::array<std::string, 7> words{"/bin/sh", "-c", "sudo " + sudo + "; . \"$0\"", script, action,
                                   interface, cidr};
  const auto argv = pointers_to(words);
  constexpr std::size_t itself = 3;
  int error = spawn(argv.data() + itself, write_end.get(), action == "remove");
  if (error == ENOEXEC) // a text without `#!`: a shell runs it, as it would at a prompt
    error = spawn(argv.data(), write_end.get(), action == "remove");
  if (error != 0) {
    pid_ = -1;
    why = fmt::format("{} cannot be run: {}", script, std::strerror(error));
    return false;
  }
  action_ = action;
  text_.clear();
  stopped_ = false;
  timed_out_ = false;
  deadline_ = now + time_limit;
  return true;
}

int script_runner::spawn(char* const* argv, int output, bool removes) {
  spawn_actions actions;
  posix_spawn_file_actions_addopen(&actions.raw, 0, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions.raw, output, 1);
  posix_spawn_file_actions_adddup2(&actions.raw, output, 2);
  posix_spawn_file_actions_addchdir_np(&actions.raw, "/");
  const spawn_attributes attributes(removes);
  auto own = environment;
  return ::posix_spawn(&pid_, argv[0], &actions.raw, &attributes.raw, argv, pointers_to(own).data());
}

void script_runner::stop(mono_ns now) {
  timed_out_ = false;
  if (running() && !stopped_)
    stop_group(now, pid_);
}

void script_runner::stop_group(mono_ns now, pid_t group) {
  if (!running()) {
    action_.clear();
    text_.clear();
    timed_out_ = false;
  }
  pid_ = group;
  stopped_ = true;
  deadline_ = now + time_limit;
  ::kill(-group, SIGKILL);
}

mono_ns script_runner::wake_at(mono_ns now) const {
  const bool nothing_to_read = stopped_ || !output_.valid();
  return std::min(deadline_, now + (nothing_to_read ? close_look_interval : look_interval));
}

script_result script_runner::collect() {
  int status = 0;
  ::waitpid(pid_, &status, 0);
  pid_ = -1;
  if (output_.valid())
    discard_output(std::move(output_));
  const auto said = trimmed(text_);
  if (WIFSIGNALED(status))
    return {script_end::killed, action_,
            fmt::format("was terminated by signal {}: {}", WTERMSIG(status), said)};
  // What a shell answers for a program that it cannot run or find, and for one that died of a signal
  // (POSIX 2.8.2).
  constexpr int not_runnable = 126;
  constexpr int not_found = 127;
  constexpr int died = 128;
  const int code = WEXITSTATUS(status);
  auto end = code == 0                                ? script_end::done
             : code > died && code <= died + SIGRTMAX ? script_end::killed
                                                      : script_end::failed;
  std::string advice;
  if (code != 0 && said.find("sudo:") != std::string::npos) {
    end = script_end::unusable;
    advice = "; remove sudo from the script: it can already change addresses";
  } else if (code == not_runnable || code == not_found) {
    end = script_end::unusable;
  }
  return {end, action_, fmt::format("exit code {}: {}{}", code, said, advice)};
}

script_result script_runner::give_up(bool gone) {
  pid_ = -1;
  output_ = net::unique_fd{};
  return {timed_out_ ? script_end::timed_out : script_end::cancelled, action_,
          fmt::format("{}{}: {}",
                      timed_out_ ? fmt::format("timed out after {} s", time_limit / 1'000'000'000) : "ended",
                      gone ? "" : ", and some of its processes did not exit", trimmed(text_))};
}

void script_runner::read_output() {
  std::array<char, 512> chunk{};
  // Bounded: a script that never stops talking must not hold the guard up.
  for (int reads = 0; reads < most_reads; ++reads) {
    const auto got = ::read(output_.get(), chunk.data(), chunk.size());
    if (got > 0) {
      if (text_.size() < longest_output)
        text_.append(chunk.data(), std::min(static_cast<std::size_t>(got), longest_output - text_.size()));
    } else if (got == 0 || (errno != EINTR && errno != EAGAIN)) {
      output_ = net::unique_fd{}; // nobody can write any more
      break;
    } else if (errno == EAGAIN) {
      break;
    }
  }
}

bool script_runner::leader_ended() const {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
         info.si_pid != 0;
}

bool script_runner::group_gone() const {
  // The leader is our child; its orphans become children of the keeper, which reaps them.
  while (::waitpid(-pid_, nullptr, WNOHANG) > 0) {
  }
  return ::kill(-pid_, SIGKILL) != 0 && errno == ESRCH;
}

std::optional<script_result> script_runner::poll(mono_ns now) {
  if (!stopped_) {
    // Its exit decides: it may close its output earlier, or leave it open in a background process.
    const bool ended = leader_ended();
    if (output_.valid())
      read_output();
    if (ended)
      return collect();
    if (now < deadline_)
      return std::nullopt;
    stop(now);
    timed_out_ = true;
  }
  const bool gone = group_gone();
  return gone || now >= deadline_ ? std::optional{give_up(gone)} : std::nullopt;
}

} // namespace holdfast::vip
