#include "tools/runner/fence.hpp"

#include "tools/runner/fence_child.hpp"
#include "util/process.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <system_error>

namespace holdfast::cli {

namespace {

std::vector<char*> c_strings(const std::vector<std::string>& words) {
  std::vector<char*> out;
  out.reserve(words.size() + 1);
  for (const auto& word : words)
    out.push_back(const_cast<char*>(word.c_str()));
  out.push_back(nullptr);
  return out;
}

/// Throws util::input_error once the process is gone.
std::string first_child_of(const std::string& pid) {
  const auto children = util::read_file(fmt::format("/proc/{0}/task/{0}/children", pid));
  return children.substr(0, children.find(' '));
}

void send_order(const net::unique_fd& channel, fence_order order) {
  ::send(channel.get(), &order, sizeof order, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/// Returns when the fence has a child or has given up. Recent kernels let a process join a PID namespace that has no
/// init yet. A helper that did so would become init, and its exit would end the namespace before the program starts.
void await_start(const net::unique_fd& channel) {
  char first = 0;
  while (::recv(channel.get(), &first, 1, MSG_PEEK) < 0 && errno == EINTR) {
  }
  if (first == fence_started)
    ::recv(channel.get(), &first, 1, 0);
}

std::shared_ptr<shared_time> map_shared_time() {
  void* memory =
      ::mmap(nullptr, sizeof(shared_time), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED)
    throw std::system_error(errno, std::generic_category(), "cannot map shared memory");
  return {new (memory) shared_time(0), [](shared_time* mapped) { ::munmap(mapped, sizeof(shared_time)); }};
}

} // namespace

boot_time boot_now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + boot_time(now.tv_nsec);
}

fenced_process::fenced_process(const fence_options& options) : signalled_at_(map_shared_time()) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot create a socket pair");
  channel_ = net::unique_fd(ends[0]);
  net::unique_fd other_end(ends[1]);
  const fence_launch launch{options,
                            *signalled_at_,
                            other_end.get(),
                            c_strings(options.arguments),
                            c_strings(options.environment),
                            fmt::format("{0} {0} 1", ::geteuid()),
                            fmt::format("{0} {0} 1", ::getegid()),
                            fmt::format("/proc/{}/ns/user", options.joins),
                            fmt::format("/proc/{}/ns/pid_for_children", options.joins)};
  static_cast<void>(std::signal(SIGCHLD, SIG_DFL)); // if it is ignored, waitpid reports no status
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  fence_ = ::fork();
  if (fence_ == 0)
    become_fence(launch);
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (fence_ < 0)
    throw std::system_error(error, std::generic_category(), "cannot fork");
  other_end = {};
  await_start(channel_);
}

fenced_process::~fenced_process() {
  if (exit_)
    return;
  ::kill(fence_, SIGKILL);
  util::wait_for_process(fence_);
}

void fenced_process::extend(boot_time deadline) const {
  send_order(channel_, {fence_order::action::extend, deadline.count()});
}

void fenced_process::signal(int number) const {
  send_order(channel_, {fence_order::action::signal, number});
}

void fenced_process::stop() const {
  send_order(channel_, {fence_order::action::stop});
}

bool fenced_process::ignores(int number) const {
  constexpr std::string_view field = "\nSigIgn:";
  try {
    const auto status = util::read_file(
        fmt::format("/proc/{}/status", first_child_of(first_child_of(std::to_string(fence_)))));
    const auto at = status.find(field);
    return at != std::string::npos &&
           (std::strtoull(status.c_str() + at + field.size(), nullptr, 16) >> (number - 1) & 1U) != 0;
  } catch (const util::input_error&) {
    return false;
  }
}

void fenced_process::expire() const {
  send_order(channel_, {fence_order::action::expire});
}

std::optional<fence_exit> fenced_process::wait(std::chrono::milliseconds limit) {
  pollfd channel{channel_.get(), POLLIN, 0};
  while (!exit_ && ::poll(&channel, 1, static_cast<int>(limit.count())) > 0) {
    char byte = 0;
    // If the fence left an order unread, ECONNRESET comes once, before the remaining data.
    const auto received = ::recv(channel_.get(), &byte, 1, MSG_DONTWAIT);
    expired_ = expired_ || received == 1;
    if (received == 0) {
      const int status = util::wait_for_process(fence_);
      exit_ = {WIFEXITED(status) ? WEXITSTATUS(status) : 128 + SIGKILL, expired_, WIFEXITED(status)};
    }
  }
  return exit_;
}

std::string run_helper(fence_options options, std::chrono::seconds limit) {
  const net::unique_fd output(::memfd_create("output", MFD_CLOEXEC));
  if (!output.valid())
    throw std::system_error(errno, std::generic_category(), "cannot create a temporary file");
  options.output = output.get();
  options.grace = std::chrono::milliseconds(100);
  options.stop_signal = SIGTERM;
  options.stopping = stop_mode::all;
  options.stop_time = {};
  options.deadline = boot_now() + limit + options.grace;
  fenced_process helper(options);
  std::optional<fence_exit> ended;
  while (!ended)
    ended = helper.wait(limit);
  if (ended->expired)
    return fmt::format("{} did not finish in {} s", options.arguments[0], limit.count());
  if (ended->status == 0)
    return {};
  std::string start(1500, '\0');
  start.resize(
      static_cast<std::size_t>(std::max<ssize_t>(::pread(output.get(), start.data(), start.size(), 0), 0)));
  return fmt::format("{} exited with status {}{}{}", options.arguments[0], ended->status,
                     start.empty() ? "" : ": ", util::trim(start));
}

} // namespace holdfast::cli
