// A waiting thread registers its descriptors in the one epoll instance that all processes share.
#include "tools/chaos/simulation/preload/descriptors.hpp"

#include "tools/chaos/simulation/preload/current_thread.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <span>

namespace holdfast::chaos::simulation {

namespace {

std::int64_t deadline_after_ms(int span) {
  return span < 0 ? never : shared->now + span * millisecond;
}

bool register_fd(int operation, int fd, short events) {
  epoll_event wanted{static_cast<std::uint16_t>(events) | EPOLLONESHOT, {}};
  wanted.data.u32 = static_cast<std::uint32_t>(own_index);
  return ::epoll_ctl(readiness_fd, operation, fd, &wanted) == 0;
}

int poll_until(std::span<pollfd> fds, std::int64_t deadline) {
  for (;;) {
    if (const int ready = HOLDFAST_REAL(poll)(fds.data(), fds.size(), 0);
        ready != 0 || shared->now >= deadline)
      return ready;
    auto until = deadline;
    for (const auto& one : fds) {
      // A descriptor has one registration, so a second thread that waits for it must look again by itself.
      if (!register_fd(EPOLL_CTL_ADD, one.fd, one.events) && errno == EEXIST)
        until = std::min(until, shared->now + millisecond);
    }
    wait_for_io(until);
    for (const auto& one : fds)
      ::epoll_ctl(readiness_fd, EPOLL_CTL_DEL, one.fd, nullptr);
  }
}

} // namespace

bool is_blocking(int fd) {
  const int saved = errno;
  const bool blocks = (::fcntl(fd, F_GETFL) & O_NONBLOCK) == 0;
  errno = saved;
  return blocks && is_scheduled();
}

void wait_until_ready(int fd, short events) {
  pollfd one{fd, events, 0};
  poll_until({&one, 1}, never);
}

extern "C" {

int poll(pollfd* fds, nfds_t count, int span) {
  return poll_until({fds, count}, deadline_after_ms(span));
}

int ppoll(pollfd* fds, nfds_t count, const timespec* span, const sigset_t*) {
  return poll_until({fds, count}, deadline_after(span));
}

int epoll_wait(int fd, epoll_event* events, int most, int span) {
  const auto deadline = deadline_after_ms(span);
  allow_preemption();
  for (;; wait_for_io(deadline)) {
    if (const int ready = HOLDFAST_REAL(epoll_wait)(fd, events, most, 0);
        ready != 0 || shared->now >= deadline)
      return ready;
    // It stays registered, because adding one epoll instance to another is slow.
    if (!register_fd(EPOLL_CTL_MOD, fd, POLLIN) && !register_fd(EPOLL_CTL_ADD, fd, POLLIN))
      fail("cannot wait for an epoll instance");
  }
}

ssize_t read(int fd, void* buffer, size_t size) {
  if (is_blocking(fd))
    wait_until_ready(fd, POLLIN);
  return HOLDFAST_REAL(read)(fd, buffer, size);
}

int close(int fd) {
  return fd == readiness_fd ? 0 : HOLDFAST_REAL(close)(fd);
}

int close_range(unsigned first, unsigned last, int flags) {
  constexpr unsigned kept = readiness_fd;
  if (first < kept && HOLDFAST_REAL(close_range)(first, std::min(last, kept - 1), flags) != 0)
    return -1;
  return last > kept ? HOLDFAST_REAL(close_range)(std::max(first, kept + 1), last, flags) : 0;
}

void closefrom(int first) {
  close_range(static_cast<unsigned>(first), ~0U, 0);
}

// NOLINTBEGIN(bugprone-reserved-identifier): what programs built with _FORTIFY_SOURCE call, as the packages are
int __poll_chk(pollfd* fds, nfds_t count, int span, size_t) {
  return poll(fds, count, span);
}

int __ppoll_chk(pollfd* fds, nfds_t count, const timespec* span, const sigset_t* mask, size_t) {
  return ppoll(fds, count, span, mask);
}

ssize_t __read_chk(int fd, void* buffer, size_t size, size_t) {
  return read(fd, buffer, size);
}
// NOLINTEND(bugprone-reserved-identifier)

} // extern "C"

} // namespace holdfast::chaos::simulation
