#include "tools/agent/host.hpp"

#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <random>
#include <sstream>
#include <thread>

namespace holdfast::agent {
namespace {

volatile std::sig_atomic_t stop_signalled = 0;

[[noreturn]] void throw_errno(const std::string& what) {
  throw std::runtime_error("cannot " + what + ": " + std::strerror(errno));
}

net::unique_fd written_file(const std::filesystem::path& file, std::string_view content, mode_t mode) {
  std::filesystem::create_directories(std::filesystem::absolute(file).parent_path());
  net::unique_fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!out.valid())
    throw_errno("write " + file.string());
  while (!content.empty()) {
    const auto count = ::write(out.get(), content.data(), content.size());
    if (count < 0)
      throw_errno("write " + file.string());
    content.remove_prefix(static_cast<std::size_t>(count));
  }
  return out;
}

[[noreturn]] void become_child(std::vector<std::string>& arguments, const std::filesystem::path& directory,
                               const variables& extra, int output, pid_t parent) {
  constexpr int cannot_execute = 126;
  ::setpgid(0, 0);
  std::signal(SIGPIPE, SIG_DFL);
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent)
    ::_exit(cannot_execute);
  ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::closefrom(STDERR_FILENO + 1);
  for (const auto& [name, value] : extra)
    ::setenv(name.c_str(), value.c_str(), 1);
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (auto& word : arguments)
    argv.push_back(word.data());
  argv.push_back(nullptr);
  // execvp() would hand a script with a damaged first line to sh, whatever its language.
  const bool is_script = arguments[0].starts_with("./");
  if (::chdir(directory.c_str()) == 0)
    (is_script ? ::execv : ::execvp)(argv[0], argv.data());
  std::cerr << "Cannot run " << arguments[0] << ": " << std::strerror(errno)
            << (is_script ? ". A script must begin with #! and the path of an installed interpreter.\n"
                          : "\n");
  ::_exit(cannot_execute);
}

} // namespace

void catch_stop_signals() {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGCHLD, SIG_DFL); // if it is ignored, children leave no exit status
  for (const int number : {SIGTERM, SIGINT, SIGHUP})
    if (std::signal(number, [](int) { stop_signalled = 1; }) == SIG_IGN && number == SIGHUP)
      std::signal(number, SIG_IGN); // nohup
}

void throw_if_stopped() {
  if (stop_signalled == 0)
    return;
  stop_signalled = 0;
  throw stopped();
}

void sleep_unless_stopped(std::chrono::milliseconds span) {
  constexpr std::chrono::milliseconds slice{100};
  for (; span.count() > 0; span -= slice) {
    std::this_thread::sleep_for(std::min(span, slice));
    throw_if_stopped();
  }
}

void report(const std::string& text) {
  std::cerr << "holdfast agent: " + text + '\n';
}

std::string random_id() {
  std::random_device source;
  std::string out(32, '0');
  for (auto& digit : out)
    digit = "0123456789abcdef"[source() % 16];
  return out;
}

std::string read_text(const std::filesystem::path& file) {
  const std::ifstream in(file, std::ios::binary);
  if (!in && errno != ENOENT)
    throw_errno("read " + file.string());
  std::ostringstream out;
  out << in.rdbuf();
  return std::move(out).str();
}

std::string read_line(const std::filesystem::path& file) {
  auto text = read_text(file);
  return text.erase(text.find_last_not_of(" \t\r\n") + 1);
}

void write_text(const std::filesystem::path& file, std::string_view content, mode_t mode) {
  written_file(file, content, mode);
}

void replace_text(const std::filesystem::path& file, std::string_view content, mode_t mode) {
  const auto temporary = file.string() + ".new";
  std::filesystem::remove(temporary);
  if (::fsync(written_file(temporary, content, mode).get()) != 0)
    throw_errno("write " + temporary);
  std::filesystem::rename(temporary, file);
  const net::unique_fd directory(
      ::open(std::filesystem::absolute(file).parent_path().c_str(), O_RDONLY | O_CLOEXEC));
  if (::fsync(directory.get()) != 0)
    throw_errno("write " + file.string());
}

child_process::child_process(std::vector<std::string> arguments, const std::filesystem::path& directory,
                             const variables& extra, int output) {
  const auto parent = ::getpid();
  pid_ = ::fork();
  if (pid_ < 0)
    throw_errno("start " + arguments[0]);
  if (pid_ == 0)
    become_child(arguments, directory, extra, output, parent);
  ::setpgid(pid_, pid_); // in both processes, because either may run first
}

child_process::~child_process() {
  if (status_)
    return;
  ::kill(-pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

std::optional<int> child_process::status(bool wait) {
  if (int raw = 0; !status_ && ::waitpid(pid_, &raw, wait ? 0 : WNOHANG) == pid_)
    status_ = WIFEXITED(raw) ? WEXITSTATUS(raw) : -WTERMSIG(raw);
  return status_;
}

void kill_processes_with(const std::string& variable) {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", ignored)) {
    const auto name = entry.path().filename().string();
    if (name.find_first_not_of("0123456789") != std::string::npos)
      continue;
    std::ifstream environment(entry.path() / "environ");
    for (std::string one; std::getline(environment, one, '\0');)
      if (one == variable && std::stoi(name) != ::getpid())
        ::kill(std::stoi(name), SIGKILL);
  }
}

void run_command(const std::vector<std::string>& arguments) {
  if (child_process(arguments, "/", {}, STDERR_FILENO).status(true) != 0)
    throw std::runtime_error("the command " + arguments[0] + " failed");
}

} // namespace holdfast::agent
