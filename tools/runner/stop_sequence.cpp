#include "tools/runner/stop_sequence.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <charconv>
#include <string_view>
#include <tuple>
#include <utility>

namespace holdfast::cli {

namespace {

constexpr pid_t every_process = -1;

/// Some containers forbid a new /proc, and the inherited one has the PIDs of another namespace.
bool has_own_proc() {
  std::array<char, 2> self{};
  return ::readlink("/proc/self", self.data(), self.size()) == 1 && self[0] == '1';
}

using proc_buffer = std::array<char, 8192>;

/// The start of a file in /proc/PID; empty if the process has exited.
std::string_view read_proc(pid_t process, const char* name, proc_buffer& into) {
  std::array<char, 32> path{};
  fmt::format_to_n(path.data(), path.size() - 1, "/proc/{}/{}", process, name);
  const net::unique_fd file(::open(path.data(), O_RDONLY | O_CLOEXEC));
  const auto count = std::max<ssize_t>(::read(file.get(), into.data(), into.size()), 0);
  return {into.data(), static_cast<std::size_t>(count)};
}

bool is_shell(pid_t process) {
  proc_buffer buffer{};
  const auto words = read_proc(process, "cmdline", buffer);
  return words.substr(0, words.find('\0')).ends_with("sh");
}

/// Whether some work can begin only after this process has got the signal. Any other process just dies of it, so it may run for longer.
bool precedes_cleanup(pid_t process, int number, bool below_shell) {
  proc_buffer buffer{};
  const auto status = read_proc(process, "status", buffer);
  const auto in_mask = [status](std::string_view label, int signal) {
    std::uint64_t mask = 0;
    if (const auto at = status.find(label); at != std::string_view::npos)
      std::from_chars(status.data() + at + label.size(), status.data() + status.size(), mask, 16);
    return (mask >> (signal - 1) & 1U) != 0;
  };
  // A blocked signal is meant for a signalfd or another thread. A shell runs its trap only after the foreground command, and
  // makes background commands ignore SIGINT.
  return in_mask("\nSigCgt:\t", number) || in_mask("\nSigBlk:\t", number) ||
         (below_shell && !in_mask("\nSigIgn:\t", SIGINT));
}

} // namespace

void stop_sequence::begin(std::chrono::nanoseconds time_left) {
  half_time_ = std::min(half_time_, boot_now() + time_left / 2);
  three_quarter_time_ = std::min(three_quarter_time_, boot_now() + time_left / 4 * 3);
  if (std::exchange(begun_, true))
    return;
  if (first_ == 0 || options_.stopping == stop_mode::all) {
    std::ignore = send(every_process);
    return;
  }
  listed_ = list_others();
  waiting_ = waiting::everybody;
  std::ignore = send(first_);
}

void stop_sequence::first_exited(bool killed) {
  first_ = 0;
  if (killed && waiting_ == waiting::everybody)
    listed_ = false; // also reaches a child that was forked just after the listing
  if (waiting_ != waiting::nobody)
    signal_others(false);
}

std::optional<boot_time> stop_sequence::next_step() const {
  if (waiting_ == waiting::nobody || options_.stopping != stop_mode::staged)
    return std::nullopt;
  return waiting_ == waiting::everybody ? half_time_ : three_quarter_time_;
}

bool stop_sequence::advance() {
  return boot_now() >= next_step().value_or(boot_time::max()) &&
         signal_others(waiting_ == waiting::everybody);
}

bool stop_sequence::list_others() {
  if (!has_own_proc())
    return false;
  const net::unique_fd folder(::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  alignas(dirent64) std::array<char, 8192> entries{};
  std::size_t count = 0;
  ssize_t size = 0;
  while ((size = ::getdents64(folder.get(), entries.data(), entries.size())) > 0) {
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + at);
      at += entry->d_reclen;
      const std::string_view name = entry->d_name;
      pid_t process = 0;
      std::from_chars(name.data(), name.data() + name.size(), process);
      if (count == others_.size())
        return false;
      if (process > 1 && process != first_)
        others_.at(count++) = process;
    }
  }
  return size == 0;
}

bool stop_sequence::signal_others(bool at_half_time) {
  waiting_ = listed_ && at_half_time ? waiting::the_rest : waiting::nobody;
  if (!listed_)
    return send(every_process);
  const bool below_shell = is_shell(first_);
  bool sent = false;
  for (auto& process : others_)
    if (process != 0 && (!at_half_time || precedes_cleanup(process, options_.stop_signal, below_shell)))
      sent = send(std::exchange(process, 0)) || sent;
  return sent;
}

bool stop_sequence::send(pid_t process) const {
  if (::kill(process, options_.stop_signal) != 0)
    return false;
  signalled_at_ = boot_now().count();
  ::kill(process, SIGCONT);
  return true;
}

} // namespace holdfast::cli
