#include "util/tcp_statistics.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h> // the tcp_info of the C library ends before the counters
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>

namespace holdfast::util {

tcp_statistics tcp_statistics_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return {};
  return {info.tcpi_rtt,
          info.tcpi_data_segs_out,
          info.tcpi_total_retrans - info.tcpi_dsack_dups,
          info.tcpi_delivered,
          static_cast<std::uint32_t>(info.tcpi_bytes_sent),
          info.tcpi_rtt - std::min(info.tcpi_rtt, info.tcpi_min_rtt)};
}

bool has_half_open_connection(const std::string& ip, std::uint16_t port) {
  constexpr unsigned syn_received = 3; // TCP_SYN_RECV
  constexpr unsigned most_replies = 2; // the reply is repeated after 1, 3 and 7 s
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request{};
  request.head = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0};
  request.body.sdiag_family = ip.find(':') == std::string::npos ? AF_INET : AF_INET6;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = 1U << syn_received;
  request.body.id.idiag_sport = htons(port);
  std::array<std::uint32_t, 4> wanted{};
  if (::inet_pton(request.body.sdiag_family, ip.c_str(), wanted.data()) != 1)
    return false;
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
  if (kernel < 0)
    return false;
  // The kernel queues the first part of its list during send(). One part bounds the cost during a SYN flood.
  std::array<char, 8192> reply{};
  const auto size =
      ::send(kernel, &request, sizeof request, 0) < 0 ? -1 : ::recv(kernel, reply.data(), reply.size(), 0);
  ::close(kernel);
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } row{};
  for (ssize_t at = 0; at + static_cast<ssize_t>(sizeof row) <= size; at += NLMSG_ALIGN(row.head.nlmsg_len)) {
    std::memcpy(&row, reply.data() + at, sizeof row);
    if (row.head.nlmsg_type != SOCK_DIAG_BY_FAMILY || row.head.nlmsg_len < sizeof row)
      break;
    if (row.body.idiag_retrans <= most_replies &&
        std::memcmp(row.body.id.idiag_dst, wanted.data(), sizeof wanted) == 0)
      return true;
  }
  return false;
}

} // namespace holdfast::util
