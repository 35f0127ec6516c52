// A worker of the guard whose questions to the kernel this test may refuse or keep waiting, one kind at a
// time: each is held until the test has looked at it (seccomp_unotify(2)). Needs root.
#pragma once

#include "actors/vip/guard/guard_worker.hpp"
#include "tests/unit/vip/guard_fixture.hpp"
#include "util/unique_fd.hpp"

#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <fcntl.h>
#include <mutex>
#include <thread>
#include <utility>

namespace holdfast::vip::test {

/// From now on sendto() of this process asks whoever reads the descriptor that is returned.
inline int ask_before_sending() {
  std::array<sock_filter, 4> code{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                   {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_sendto},
                                   {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF},
                                   {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}}};
  const sock_fprog program{code.size(), code.data()};
  return static_cast<int>(
      ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program));
}

class refusing_kernel : public guard_voice {
public:
  refusing_kernel() {
    std::array<int, 2> pair{};
    std::array<int, 2> pet{};
    std::array<int, 2> listener{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()) == 0);
    REQUIRE(::pipe2(pet.data(), O_CLOEXEC | O_NONBLOCK) == 0);
    REQUIRE(::pipe2(listener.data(), O_CLOEXEC) == 0);
    const pid_t child = ::fork();
    if (child == 0) {
      ::close(pair[0]);
      const int number = ask_before_sending();
      (void)!::write(listener[1], &number, sizeof number);
      static guard_page page;
      ::_exit(guard_worker{net::unique_fd{pair[1]}, net::unique_fd{pet[1]}, page}.run());
    }
    worker = {net::unique_fd{pair[0]}, child};
    for (const int end : {pair[1], pet[1], listener[1]})
      ::close(end);
    pet_ = net::unique_fd{pet[0]};
    const net::unique_fd read_end{listener[0]};
    int number = -1;
    REQUIRE(::read(read_end.get(), &number, sizeof number) == sizeof number);
    const net::unique_fd process{static_cast<int>(::syscall(SYS_pidfd_open, child, 0))};
    listener_ = net::unique_fd{static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), number, 0))};
    REQUIRE(listener_.valid());
    judge_ = std::thread([this] { judge(); });
    until([this] { return is_ready(); }, 3000 * ms, "the guard");
  }
  ~refusing_kernel() {
    refuse(0);
    let_go();
    worker.channel = net::unique_fd{}; // it ends, and with it the questions
    judge_.join();
    ::waitpid(worker.pid, nullptr, 0);
  }
  refusing_kernel(const refusing_kernel&) = delete;
  refusing_kernel& operator=(const refusing_kernel&) = delete;

  /// RTM_…; 0: nothing is refused.
  void refuse(std::uint16_t type) { refused_ = type; }
  /// The kernel does not get to these before let_go(); to others it does.
  void keep_waiting(std::uint16_t type) { delayed_ = type; }
  [[nodiscard]] bool keeps_waiting() {
    const std::lock_guard lock(mutex_);
    return !waiting_.empty();
  }
  void let_go() {
    delayed_ = 0;
    const std::lock_guard lock(mutex_);
    for (const auto id : std::exchange(waiting_, {}))
      answer(id, 0);
  }

private:
  void judge() {
    for (;;) {
      pollfd waits{listener_.get(), POLLIN, 0};
      ::poll(&waits, 1, -1);
      if ((waits.revents & POLLIN) == 0)
        return;
      seccomp_notif asked{};
      if (::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_RECV, &asked) != 0)
        continue; // it ended meanwhile
      const auto type = type_of(asked);
      const std::lock_guard lock(mutex_);
      if (type != 0 && type == delayed_)
        waiting_.push_back(asked.id);
      else
        answer(asked.id, type != 0 && type == refused_ ? -EBUSY : 0);
    }
  }
  /// 0: the kernel does what it was asked.
  void answer(std::uint64_t id, int error) const {
    seccomp_notif_resp answer{};
    answer.id = id;
    answer.error = error;
    answer.flags = error == 0 ? SECCOMP_USER_NOTIF_FLAG_CONTINUE : 0;
    (void)::ioctl(listener_.get(), SECCOMP_IOCTL_NOTIF_SEND, &answer);
  }
  /// Of the netlink message; 0: it is none.
  [[nodiscard]] static std::uint16_t type_of(const seccomp_notif& asked) {
    if (asked.data.args[5] != sizeof(sockaddr_nl))
      return 0;
    nlmsghdr head{};
    iovec here{&head, sizeof head};
    iovec there{reinterpret_cast<void*>(asked.data.args[1]), sizeof head};
    const auto got = ::process_vm_readv(static_cast<pid_t>(asked.pid), &here, 1, &there, 1, 0);
    return got == sizeof head ? head.nlmsg_type : std::uint16_t{0};
  }

  net::unique_fd pet_;
  net::unique_fd listener_;
  std::atomic<std::uint16_t> refused_{0};
  std::atomic<std::uint16_t> delayed_{0};
  std::mutex mutex_;
  std::vector<std::uint64_t> waiting_;
  std::thread judge_;
};

} // namespace holdfast::vip::test
