#include "tools/holdfastd/log/log_output.hpp"

#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace holdfast::daemon {

namespace {

/// Waits for the reader as long as it takes. False: an error.
bool write_whole_line(int fd, std::string_view line) {
  while (!line.empty()) {
    const auto written = ::write(fd, line.data(), line.size());
    pollfd room{fd, POLLOUT, 0};
    if (written > 0)
      line.remove_prefix(static_cast<std::size_t>(written));
    else if (written < 0 && errno == EAGAIN) // whoever shares the descriptor made it non-blocking
      ::poll(&room, 1, -1);
    else if (written == 0 || errno != EINTR)
      return false;
  }
  return true;
}

} // namespace

struct log_output::state {
  struct waiting_line {
    std::string text;
    std::uint64_t dropped_behind = 0;
  };
  /// What a waiting line takes beside its text.
  static constexpr std::size_t line_cost = 64;

  int fd = -1;
  bool is_file = false;
  bool is_socket = false;
  net::unique_fd own_pipe; ///< the same pipe, opened non-blocking
  std::size_t most = 0;
  gap_maker gap_line;

  std::mutex guard; ///< of what follows; never held while the reader is waited for
  std::condition_variable wake;
  std::list<waiting_line> queue; ///< the first one stays until it is written, so that no later line passes it
  std::size_t bytes = 0;
  bool started = false;
  bool ending = false;

  std::atomic<bool> behind = false;     ///< the queue is not empty
  std::atomic<std::uint64_t> taken = 0; ///< lines that have left it
  std::atomic<std::uint64_t> lost = 0;

  /// How many bytes the reader takes without waiting. An error is left for the thread to meet again.
  [[nodiscard]] std::size_t write_at_once(std::string_view line) const {
    ssize_t written = 0;
    if (is_socket)
      written = ::send(fd, line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    else if (own_pipe.get() >= 0)
      written = ::write(own_pipe.get(), line.data(), line.size());
    return written < 0 ? 0 : static_cast<std::size_t>(written);
  }

  /// After a drop the queue must empty by half, else a slow reader would get a gap behind every line.
  [[nodiscard]] bool has_room(std::size_t size, bool last_words) const {
    const auto limit = last_words ? 2 * most : queue.back().dropped_behind > 0 ? most / 2 : most;
    return bytes + size + line_cost <= limit;
  }

  void run() {
    std::unique_lock lock(guard);
    for (;;) {
      wake.wait(lock, [this] { return ending || !queue.empty(); });
      if (queue.empty())
        return;
      auto& first = queue.front();
      lock.unlock();
      lost += write_whole_line(fd, first.text) ? 0 : 1;
      lock.lock();
      while (const auto dropped = std::exchange(first.dropped_behind, 0)) {
        lock.unlock();
        write_whole_line(fd, gap_line(dropped));
        lock.lock();
      }
      bytes -= first.text.size() + line_cost;
      queue.pop_front();
      ++taken;
      behind = !queue.empty();
    }
  }
};

log_output::log_output(int fd, std::size_t most_waiting, gap_maker gap_line)
    : state_(std::make_shared<state>()) {
  state_->fd = fd;
  state_->most = most_waiting;
  state_->gap_line = std::move(gap_line);
  struct stat found {};
  ::fstat(fd, &found);
  state_->is_socket = S_ISSOCK(found.st_mode);
  state_->is_file = !state_->is_socket && !S_ISFIFO(found.st_mode) && ::isatty(fd) == 0;
  if (S_ISFIFO(found.st_mode)) {
    const auto path = "/proc/self/fd/" + std::to_string(fd);
    state_->own_pipe = net::unique_fd(::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  }
}

log_output::~log_output() {
  const std::lock_guard lock(state_->guard);
  state_->ending = true;
  state_->wake.notify_one();
}

bool log_output::start() {
  if (state_->is_file)
    return false;
  const std::lock_guard lock(state_->guard);
  if (state_->started)
    return true;
  try {
    std::thread([own = state_] {
      ::pthread_setname_np(::pthread_self(), "stderr");
      own->run();
    }).detach();
    state_->started = true;
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

void log_output::write(std::string_view line, bool last_words) {
  auto& out = *state_;
  const std::lock_guard lock(out.guard);
  if (out.is_file) {
    out.lost += write_whole_line(out.fd, line) ? 0 : 1;
    return;
  }
  if (out.queue.empty()) {
    line.remove_prefix(out.write_at_once(line));
    if (line.empty())
      return;
  } else if (!out.has_room(line.size(), last_words)) {
    ++out.queue.back().dropped_behind;
    ++out.lost;
    return;
  }
  out.queue.push_back({std::string(line)});
  out.bytes += line.size() + state::line_cost;
  out.behind = true;
  out.wake.notify_one();
}

bool log_output::drain(std::chrono::milliseconds patience) const noexcept {
  using clock = std::chrono::steady_clock;
  const auto end = clock::now() + 8 * patience;
  auto moved_at = clock::now();
  for (auto seen = state_->taken.load(); state_->behind;) {
    const auto now = clock::now();
    if (const auto taken = state_->taken.load(); std::exchange(seen, taken) != taken)
      moved_at = now;
    if (now >= end || now >= moved_at + patience)
      return false;
    ::poll(nullptr, 0, 1);
  }
  return true;
}

bool log_output::write_unlocked(std::string_view line,
                                std::chrono::steady_clock::time_point deadline) const noexcept {
  const auto& out = *state_;
  if (out.is_file)
    return write_whole_line(out.fd, line);
  do {
    pollfd writable{out.fd, POLLOUT, 0};
    if (out.is_socket || out.own_pipe.valid())
      line.remove_prefix(out.write_at_once(line));
    else if (::poll(&writable, 1, 0) > 0)
      return write_whole_line(out.fd, line);
    if (line.empty())
      return true;
    ::poll(nullptr, 0, 1);
  } while (std::chrono::steady_clock::now() < deadline);
  return false;
}

std::uint64_t log_output::lost() const {
  return state_->lost;
}

} // namespace holdfast::daemon
