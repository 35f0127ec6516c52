#include "actors/checkup/check_program.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

namespace holdfast::checkup {

check_program::check_program(const std::string& path, time_point deadline) : deadline_(deadline) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDWR, 0);
  ::posix_spawn_file_actions_adddup2(&files, STDIN_FILENO, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, STDIN_FILENO, STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t how;
  ::posix_spawnattr_init(&how);
  sigset_t signals;
  ::sigfillset(&signals);
  ::posix_spawnattr_setsigdefault(&how, &signals);
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&how, &signals);
  ::posix_spawnattr_setflags(&how, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
  std::string name = path;
  std::string search = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  const std::array<char*, 2> arguments = {name.data(), nullptr};
  const std::array<char*, 2> variables = {search.data(), nullptr};
  if (const int error =
          ::posix_spawn(&pid_, path.c_str(), &files, &how, arguments.data(), variables.data())) {
    pid_ = -1;
    failure_ = "could not be started (" + std::generic_category().message(error) + ")";
  }
  ::posix_spawnattr_destroy(&how);
  ::posix_spawn_file_actions_destroy(&files);
}

check_program::~check_program() {
  if (pid_ <= 0)
    return;
  ::kill(-pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

std::optional<std::string> check_program::outcome(time_point now) {
  if (pid_ <= 0)
    return failure_;
  int status = 0;
  const auto ended = ::waitpid(pid_, &status, WNOHANG);
  if (ended == 0)
    return now < deadline_ ? std::nullopt : std::optional<std::string>("timed out");
  pid_ = -1;
  if (ended < 0)
    failure_ = "could not be waited for";
  else if (WIFSIGNALED(status))
    failure_ = "was terminated by signal " + std::to_string(WTERMSIG(status));
  else if (WEXITSTATUS(status) != 0)
    failure_ = "ended with " + std::to_string(WEXITSTATUS(status));
  return failure_;
}

} // namespace holdfast::checkup
