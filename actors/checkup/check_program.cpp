#include "actors/checkup/check_program.hpp"

#include "util/process.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

namespace holdfast::checkup {

check_program::check_program(const std::string& path, time_point deadline) : deadline_(deadline) {
  const std::vector<std::string> variables{
      "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"};
  if (const int error =
          util::spawn_process({.arguments = {path}, .environment = variables, .own_group = true}, pid_))
    failure_ = "could not be started (" + std::generic_category().message(error) + ")";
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
