#include "tools/chaos/cluster/holder_watch.hpp"

#include "net/pass_descriptor.hpp"
#include "util/unique_fd.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <linux/rtnetlink.h>
#include <new>
#include <poll.h>
#include <sched.h>
#include <stdexcept>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

namespace holdfast::chaos {

namespace {

constexpr std::int64_t look_every = 5'000'000;
constexpr std::size_t most_holders = 7;
constexpr std::size_t most_samples = std::size_t{1} << 22U; // 5 hours; check_watched() tells when they end

struct packed_sample {
  std::int64_t at;
  std::uint8_t count;
  std::array<std::uint8_t, most_holders> holders;
};

std::int64_t steady_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1'000'000'000LL + now.tv_nsec;
}

[[noreturn]] void fail(const char* what) {
  throw std::runtime_error(std::string(what) + ": " + std::strerror(errno));
}

} // namespace

struct watch_page {
  std::atomic<std::size_t> count = 0;
  std::array<packed_sample, most_samples> samples; ///< the kernel gives memory to those that are written
};

namespace {

/// One member's routes. A socket stays in the network namespace it was opened in.
struct looked_at {
  std::uint8_t number;
  net::unique_fd routes;
};

struct watched_ip {
  std::uint8_t family;
  in6_addr bytes; ///< IPv4 uses the first four
};

/// True when the kernel takes packets to the address for its own. It asks for one route. A list of addresses
/// would wait for everybody who changes the network just now.
bool carries(const looked_at& member, const watched_ip& address) {
  const std::uint8_t size = address.family == AF_INET ? 4 : 16;
  struct {
    nlmsghdr head;
    rtmsg route;
    rtattr attribute;
    in6_addr to;
  } question{};
  question.head.nlmsg_len = static_cast<std::uint32_t>(sizeof question - sizeof question.to + size);
  question.head.nlmsg_type = RTM_GETROUTE;
  question.head.nlmsg_flags = NLM_F_REQUEST;
  question.route.rtm_family = address.family;
  question.route.rtm_dst_len = static_cast<std::uint8_t>(8 * size);
  question.attribute.rta_type = RTA_DST;
  question.attribute.rta_len = sizeof question.attribute + size;
  question.to = address.bytes;
  if (::send(member.routes.get(), &question, question.head.nlmsg_len, 0) < 0)
    return false;
  alignas(nlmsghdr) std::array<char, 4096> answer{};
  const auto got = ::recv(member.routes.get(), answer.data(), answer.size(), 0);
  const auto* head = reinterpret_cast<const nlmsghdr*>(answer.data());
  return got >= static_cast<ssize_t>(NLMSG_SPACE(sizeof(rtmsg))) && head->nlmsg_type == RTM_NEWROUTE &&
         static_cast<const rtmsg*>(NLMSG_DATA(head))->rtm_type == RTN_LOCAL;
}

bool carries(const looked_at& member, const std::vector<watched_ip>& addresses) {
  return std::ranges::any_of(addresses, [&member](const watched_ip& one) { return carries(member, one); });
}

class watcher {
public:
  watcher(net::unique_fd from, std::vector<watched_ip> addresses, watch_page& page)
      : from_(std::move(from)), addresses_(std::move(addresses)), page_(page) {}

  [[noreturn]] void run() noexcept {
    for (;;) {
      const auto next = steady_ns() + look_every;
      look();
      for (auto now = steady_ns(); now < next; now = steady_ns()) {
        pollfd news{from_.get(), POLLIN, 0};
        const timespec rest{0, next - now};
        if (::ppoll(&news, 1, &rest, nullptr) > 0)
          take_member();
      }
    }
  }

private:
  void take_member() {
    std::uint8_t number = 0;
    const auto network =
        net::receive_descriptor(from_.get(), std::as_writable_bytes(std::span(&number, 1)), 0).descriptor;
    if (!network.valid())
      ::_exit(0); // the runner has ended
    if (::setns(network.get(), CLONE_NEWNET) != 0)
      ::_exit(1);
    members_.push_back(
        {number, net::unique_fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE))});
  }

  void look() {
    const auto count = page_.count.load(std::memory_order_relaxed);
    if (count == most_samples)
      return;
    auto& sample = page_.samples[count];
    sample.at = steady_ns();
    sample.count = 0;
    for (const auto& one : members_) {
      if (sample.count < most_holders && carries(one, addresses_))
        sample.holders[sample.count++] = one.number;
    }
    if (sample.count > 1)
      look_again(sample);
    page_.count.store(count + 1, std::memory_order_release);
  }

  /// The looks at two members are not one moment. So a member that was seen first must still have the address
  /// after the last one was seen.
  void look_again(packed_sample& sample) const {
    const auto last = sample.holders[sample.count - 1U];
    const auto end = std::remove_if(
        sample.holders.begin(), sample.holders.begin() + sample.count, [&](std::uint8_t number) {
          const auto at = std::find_if(members_.begin(), members_.end(),
                                       [number](const auto& one) { return one.number == number; });
          return number != last && !carries(*at, addresses_);
        });
    sample.count = static_cast<std::uint8_t>(end - sample.holders.begin());
  }

  net::unique_fd from_;
  std::vector<watched_ip> addresses_;
  watch_page& page_;
  std::vector<looked_at> members_;
};

/// The look has to come in time, also while every core is busy. It must come before the guards, which have
/// priority 1: processes of the same priority run for 100 ms each. Without the right to a priority the look
/// comes when it can.
void raise_priority() {
  const sched_param urgent{.sched_priority = 10};
  if (::sched_setscheduler(0, SCHED_RR, &urgent) != 0)
    ::setpriority(PRIO_PROCESS, 0, -20);
}

} // namespace

holder_watch::holder_watch(const std::string& address, std::vector<std::string> extra) {
  extra.push_back(address);
  std::vector<watched_ip> wanted;
  for (const auto& text : extra) {
    auto& ip = wanted.emplace_back();
    ip.family = text.find(':') == std::string::npos ? AF_INET : AF_INET6;
    if (::inet_pton(ip.family, text.c_str(), &ip.bytes) != 1)
      throw std::runtime_error("cannot watch '" + text + "': not an IP address");
  }
  void* memory = ::mmap(nullptr, sizeof(watch_page), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED)
    fail("cannot share memory with the virtual IP monitor");
  page_.reset(new (memory) watch_page);
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    fail("cannot make a socket pair");
  to_ = net::unique_fd(ends[0]);
  net::unique_fd from(ends[1]);
  pid_ = ::fork();
  if (pid_ < 0)
    fail("cannot fork the virtual IP monitor");
  if (pid_ > 0)
    return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "chaos-watch");
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) // what ends the runner ends this process too
    std::signal(number, SIG_IGN);
  to_ = net::unique_fd();
  raise_priority();
  watcher(std::move(from), wanted, *page_).run();
}

holder_watch::~holder_watch() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

void holder_watch::unmap::operator()(watch_page* page) const {
  ::munmap(page, sizeof(watch_page));
}

void holder_watch::add(unsigned number, int space) const {
  const auto name = static_cast<std::uint8_t>(number);
  if (net::send_descriptor(to_.get(), std::as_bytes(std::span(&name, 1)), space, MSG_NOSIGNAL) < 0)
    fail("the virtual IP monitor does not run");
}

std::vector<holder_sample> holder_watch::samples() const {
  std::vector<holder_sample> out;
  const auto count = page_->count.load(std::memory_order_acquire);
  out.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const auto& one = page_->samples[i];
    out.push_back({one.at, {one.holders.begin(), one.holders.begin() + one.count}});
  }
  return out;
}

} // namespace holdfast::chaos
