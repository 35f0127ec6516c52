#include "actors/vip/guard/script_runner.hpp"

#include "actors/vip/guard/script_file.hpp"
#include "util/process.hpp"
#include "util/unique_fd.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <fcntl.h>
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
const std::vector<std::string> environment{
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/", "LANG=C.UTF-8",
    "SHELL=/bin/sh", "BASH_FUNC_sudo%%=" + sudo};

std::string trimmed(const std::string& text) {
  return text.substr(0, text.find_last_not_of(" \n") + 1);
}

util::process_options script_process(std::vector<std::string> arguments) {
  return {.arguments = std::move(arguments),
          .environment = environment,
          .directory = "/",
          .own_group = true,
          .normal_priority = true};
}

} // namespace

/// A background process would die of SIGPIPE once nobody reads the pipe. The reader exits when the last writer does.
void script_runner::discard_output(net::unique_fd pipe) {
  ::fcntl(pipe.get(), F_SETFL, 0);
  auto process = script_process({"/bin/sh", "-c", "exec cat"});
  process.streams[0] = pipe.get();
  if (pid_t reader = 0; util::spawn_process(process, reader) == 0)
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
  auto process = script_process({script, action, interface, cidr});
  process.streams = {util::null_stream, write_end.get(), write_end.get()};
  if (action == "remove") // it must finish while a service manager stops the daemon's processes
    process.inherited_signals = {SIGTERM, SIGINT, SIGHUP};
  int error = util::spawn_process(process, pid_);
  if (error == ENOEXEC) { // a text without `#!`: a shell runs it, as it would at a prompt
    process.arguments.insert(process.arguments.begin(), {"/bin/sh", "-c", "sudo " + sudo + "; . \"$0\""});
    error = util::spawn_process(process, pid_);
  }
  if (error != 0) {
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
