#include "tools/chaos/simulation/preload/tcp_counters.hpp"

#include "tools/chaos/simulation/preload/current_thread.hpp"

#include <linux/tcp.h> // the tcp_info of the C library ends before the counters
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

namespace holdfast::chaos::simulation {

namespace {

constexpr std::size_t segment_bytes = 1448;

struct tcp_counters {
  std::uint32_t delivered = 0;
  std::uint32_t lost = 0;
  std::uint32_t undrawn = 0; ///< segments whose losses have not been drawn yet
  std::uint64_t bytes = 0;
};

std::array<tcp_counters, 4096> counters_by_fd;

tcp_counters* counters_of(int fd) {
  return fd >= 0 && fd < std::ssize(counters_by_fd) ? &counters_by_fd[static_cast<std::size_t>(fd)] : nullptr;
}

/// The peer's address is its own, its other one, or the proxy's for either.
unsigned loss_percent_toward(int fd) {
  sockaddr_in peer{};
  socklen_t size = sizeof peer;
  if (::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0 || peer.sin_family != AF_INET)
    return 0;
  const auto number = ntohl(peer.sin_addr.s_addr) - network_address;
  const auto host = std::min(number % 100, 100 - number % 100);
  return number < 200 && host < most_hosts ? shared->loss_percent[host] : 0;
}

} // namespace

int reset_tcp_counters(int fd) {
  if (auto* counters = counters_of(fd))
    *counters = {};
  return fd;
}

void count_sent(int fd, std::size_t bytes) {
  if (auto* counters = counters_of(fd)) {
    counters->undrawn += static_cast<std::uint32_t>((bytes + segment_bytes - 1) / segment_bytes);
    counters->bytes += bytes;
  }
}

extern "C" int getsockopt(int fd, int level, int option, void* value, socklen_t* size) {
  auto* counters = counters_of(fd);
  if (level != IPPROTO_TCP || option != TCP_INFO || counters == nullptr)
    return HOLDFAST_REAL(getsockopt)(fd, level, option, value, size);
  for (const auto percent = loss_percent_toward(fd); counters->undrawn > 0; --counters->undrawn) {
    while (percent > 0 && shared->schedule.below(100) < percent)
      ++counters->lost;
    ++counters->delivered;
  }
  tcp_info info{};
  info.tcpi_data_segs_out = counters->delivered + counters->lost;
  info.tcpi_total_retrans = counters->lost;
  info.tcpi_delivered = counters->delivered;
  info.tcpi_bytes_sent = counters->bytes;
  *size = std::min<socklen_t>(*size, sizeof info);
  std::memcpy(value, &info, *size);
  return 0;
}

} // namespace holdfast::chaos::simulation
