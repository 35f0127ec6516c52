#include "tools/chaos/rehearsal/supervisor.hpp"

#include "tools/chaos/cluster/process_family.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <iostream>

namespace holdfast::chaos {

namespace {

constexpr int cannot_start = 127;
constexpr int by_signal = 128;

/// Orphans become children of this process, so a descendant that forks meanwhile is found in the next round.
void kill_descendants() {
  do {
    for (const auto& one : family_of(::getpid())) {
      if (one.pid != ::getpid())
        ::kill(one.pid, SIGKILL);
    }
  } while (::wait(nullptr) > 0);
}

} // namespace

int supervise(char** command) {
  sigset_t awaited{};
  sigset_t before{};
  ::sigemptyset(&awaited);
  for (const int number : {SIGTERM, SIGCHLD, abandon_signal})
    ::sigaddset(&awaited, number);
  ::sigprocmask(SIG_BLOCK, &awaited, &before);
  ::prctl(PR_SET_PDEATHSIG, abandon_signal); // until here it is SIGKILL
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::setsid(); // a signal to the runner's group must not end this process first
  const pid_t program = ::fork();
  if (program <= 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::sigprocmask(SIG_SETMASK, &before, nullptr);
    static_cast<void>(std::signal(SIGPIPE, SIG_DFL));
    if (program == 0)
      ::execv(command[0], command); // unlike execvp, it never falls back to a shell
    std::cerr << command[0] << " cannot be started: " << std::strerror(errno)
              << (errno == ENOEXEC ? "; a script needs a #! line\n" : "\n");
    ::_exit(cannot_start);
  }
  int result = by_signal + SIGKILL;
  for (int number = 0; number != abandon_signal;) {
    ::sigwait(&awaited, &number);
    if (number == SIGTERM)
      ::kill(program, SIGTERM);
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == program) {
        result = WIFEXITED(status) ? WEXITSTATUS(status) : by_signal + WTERMSIG(status);
        number = abandon_signal;
      }
    }
  }
  kill_descendants();
  return result;
}

} // namespace holdfast::chaos
