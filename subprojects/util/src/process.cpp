#include "util/process.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

namespace holdfast::util {

namespace {

std::vector<char*> exec_pointers(std::vector<std::string>& words) {
  std::vector<char*> out(words.size() + 1);
  for (std::size_t at = 0; at < words.size(); ++at)
    out[at] = words[at].data();
  return out;
}

int add_file_actions(const process_options& options, posix_spawn_file_actions_t& actions) {
  int target = STDIN_FILENO;
  int error = 0;
  for (const int source : options.streams) {
    if (error == 0 && source != inherited_stream)
      error = source == null_stream
                  ? ::posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0)
                  : ::posix_spawn_file_actions_adddup2(&actions, source, target);
    ++target;
  }
  if (error == 0 && !options.directory.empty())
    error = ::posix_spawn_file_actions_addchdir_np(&actions, options.directory.c_str());
  return error != 0 ? error : ::posix_spawn_file_actions_addclosefrom_np(&actions, target);
}

void set_attributes(const process_options& options, posix_spawnattr_t& attributes) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  ::sigfillset(&signals);
  for (const int number : options.inherited_signals)
    ::sigdelset(&signals, number);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setschedpolicy(&attributes, SCHED_OTHER);
  const int group =
      options.own_group ? POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK : 0;
  ::posix_spawnattr_setflags(
      &attributes, static_cast<short>(group | (options.normal_priority ? POSIX_SPAWN_SETSCHEDULER : 0)));
}

} // namespace

int spawn_process(process_options options, pid_t& pid) {
  const auto& program = options.program.empty() ? options.arguments.at(0) : options.program;
  const auto arguments = exec_pointers(options.arguments);
  const auto variables = options.environment ? exec_pointers(*options.environment) : std::vector<char*>();
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawnattr_init(&attributes);
  set_attributes(options, attributes);
  int error = add_file_actions(options, actions);
  if (error == 0)
    error = ::posix_spawn(&pid, program.c_str(), &actions, &attributes, arguments.data(),
                          options.environment ? variables.data() : environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0)
    pid = -1;
  return error;
}

int wait_for_process(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

} // namespace holdfast::util
