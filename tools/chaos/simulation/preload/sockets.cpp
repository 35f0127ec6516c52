// Replaces TCP and UDP with Unix sockets, whose abstract names hold the IP address and port. The kernel's TCP would not repeat a
// run: it has timers on the real clock, and a busy host may deliver a loopback packet late.
#include "tools/chaos/simulation/preload/current_thread.hpp"
#include "tools/chaos/simulation/preload/descriptors.hpp"
#include "tools/chaos/simulation/preload/tcp_counters.hpp"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <cstring>

namespace holdfast::chaos::simulation {

namespace {

/// A sockaddr_un. Stream and datagram sockets have separate abstract names, as TCP and UDP have separate ports.
struct socket_name {
  sa_family_t family = AF_UNIX;
  std::array<char, 4> mark{'\0', 'i', 'p', '4'};
  std::uint16_t port = 0;    ///< in network order
  std::uint32_t address = 0; ///< in network order

  [[nodiscard]] const sockaddr* raw() const { return reinterpret_cast<const sockaddr*>(this); }
};

bool is_ip(const void* address) {
  return address != nullptr && static_cast<const sockaddr*>(address)->sa_family == AF_INET;
}

socket_name name_of(const void* address) {
  const auto* ip = static_cast<const sockaddr_in*>(address);
  return {.port = ip->sin_port, .address = ip->sin_addr.s_addr};
}

/// Copies the address that the kernel has returned to the caller's buffer, as an IP address if it stands for one.
void return_address(sockaddr_un found, socklen_t size, void* to, socklen_t* room) {
  socket_name name;
  if (size == sizeof name && std::memcmp(&found, &name, offsetof(socket_name, port)) == 0) {
    std::memcpy(static_cast<void*>(&name), &found, sizeof name);
    const sockaddr_in ip{AF_INET, name.port, {name.address}, {}};
    std::memcpy(&found, &ip, size = sizeof ip);
  }
  std::memcpy(to, &found, std::min(size, *room));
  *room = size;
}

template <class Call>
int with_returned_address(sockaddr* to, socklen_t* room, Call call) {
  sockaddr_un found{};
  socklen_t size = sizeof found;
  const int result = call(reinterpret_cast<sockaddr*>(&found), &size);
  if (result >= 0 && to != nullptr)
    return_address(found, size, to, room);
  return result;
}

int bind_to(int fd, socket_name name) {
  if (name.address == INADDR_ANY)
    name.address = htonl(network_address | (own_slot().host == 0 ? 254 : own_slot().host));
  if (name.port != 0)
    return HOLDFAST_REAL(bind)(fd, name.raw(), sizeof name);
  for (;;) {
    name.port = htons(static_cast<std::uint16_t>(32768 + ++shared->last_port % 28000));
    if (const int result = HOLDFAST_REAL(bind)(fd, name.raw(), sizeof name);
        result == 0 || errno != EADDRINUSE)
      return result;
  }
}

/// Between hosts, this is the link proxy's address for the destination; see link_proxy.hpp.
socket_name next_hop(socket_name destination) {
  const auto address = ntohl(destination.address);
  const auto number = address - network_address;
  const auto host = own_slot().host;
  if (shared->proxied && host != 0 && number < 100 && number != host && number != 100 - host)
    destination.address = htonl(address + 100);
  return destination;
}

template <class Call>
ssize_t without_blocking(int fd, int flags, short events, Call call) {
  for (;; wait_until_ready(fd, events)) {
    const auto result = call(flags | MSG_DONTWAIT);
    if (result >= 0 || errno != EAGAIN || (flags & MSG_DONTWAIT) != 0 || !is_blocking(fd))
      return result;
  }
}

} // namespace

extern "C" {

int socket(int family, int type, int protocol) {
  if (family == AF_INET6) {
    errno = EAFNOSUPPORT;
    return -1;
  }
  return family == AF_INET ? reset_tcp_counters(HOLDFAST_REAL(socket)(AF_UNIX, type, 0))
                           : HOLDFAST_REAL(socket)(family, type, protocol);
}

int bind(int fd, const sockaddr* address, socklen_t size) {
  return is_ip(address) ? bind_to(fd, name_of(address)) : HOLDFAST_REAL(bind)(fd, address, size);
}

int connect(int fd, const sockaddr* address, socklen_t size) {
  if (!is_ip(address))
    return HOLDFAST_REAL(connect)(fd, address, size);
  bind_to(fd, {}); // fails if it is bound already
  const auto name = next_hop(name_of(address));
  const int result = HOLDFAST_REAL(connect)(fd, name.raw(), sizeof name);
  if (result != 0 && errno == EAGAIN) // the listener's queue is full
    errno = ETIMEDOUT;
  return result;
}

int accept(int fd, sockaddr* peer, socklen_t* room) {
  if (is_blocking(fd))
    wait_until_ready(fd, POLLIN);
  return with_returned_address(
      peer, room, [fd](auto... found) { return reset_tcp_counters(HOLDFAST_REAL(accept)(fd, found...)); });
}

int getsockname(int fd, sockaddr* own, socklen_t* room) {
  return with_returned_address(own, room,
                               [fd](auto... found) { return HOLDFAST_REAL(getsockname)(fd, found...); });
}

int getpeername(int fd, sockaddr* peer, socklen_t* room) {
  return with_returned_address(peer, room,
                               [fd](auto... found) { return HOLDFAST_REAL(getpeername)(fd, found...); });
}

int setsockopt(int fd, int level, int option, const void* value, socklen_t size) {
  return level == IPPROTO_IP || level == IPPROTO_TCP
             ? 0
             : HOLDFAST_REAL(setsockopt)(fd, level, option, value, size);
}

int ioctl(int fd, unsigned long request, ...) {
  va_list list;
  va_start(list, request);
  void* const argument =
      va_arg(list, void*); // NOLINT(clang-analyzer-valist.Uninitialized): it misses va_start
  va_end(list);
  const int result = HOLDFAST_REAL(ioctl)(fd, request, argument);
  if (result == 0 &&
      request == SIOCOUTQ) // TCP counts unacknowledged bytes, but a Unix socket counts unread ones
    *static_cast<int*>(argument) = 0;
  return result;
}

ssize_t sendmsg(int fd, const msghdr* given, int flags) {
  auto message = *given;
  socket_name name;
  if (is_ip(message.msg_name)) {
    bind_to(fd, {});
    name = name_of(message.msg_name);
    message.msg_name = &name;
    message.msg_namelen = sizeof name;
  }
  const auto sent = without_blocking(fd, flags, POLLOUT,
                                     [&](int with) { return HOLDFAST_REAL(sendmsg)(fd, &message, with); });
  if (sent > 0)
    count_sent(fd, static_cast<std::size_t>(sent));
  allow_preemption();
  return sent;
}

ssize_t sendto(int fd, const void* buffer, size_t size, int flags, const sockaddr* to, socklen_t to_size) {
  iovec piece{const_cast<void*>(buffer), size};
  const msghdr message{const_cast<sockaddr*>(to), to_size, &piece, 1, nullptr, 0, 0};
  return sendmsg(fd, &message, flags);
}

ssize_t send(int fd, const void* buffer, size_t size, int flags) {
  return sendto(fd, buffer, size, flags, nullptr, 0);
}

ssize_t recvmsg(int fd, msghdr* given, int flags) {
  auto message = *given;
  sockaddr_un found{};
  message.msg_name = &found;
  message.msg_namelen = sizeof found;
  const auto got = without_blocking(fd, flags, POLLIN,
                                    [&](int with) { return HOLDFAST_REAL(recvmsg)(fd, &message, with); });
  if (got >= 0 && given->msg_name != nullptr)
    return_address(found, message.msg_namelen, given->msg_name, &given->msg_namelen);
  given->msg_controllen = message.msg_controllen;
  given->msg_flags = message.msg_flags;
  return got;
}

ssize_t recvfrom(int fd, void* buffer, size_t size, int flags, sockaddr* from, socklen_t* room) {
  iovec piece{buffer, size};
  msghdr message{from, from == nullptr ? 0 : *room, &piece, 1, nullptr, 0, 0};
  const auto got = recvmsg(fd, &message, flags);
  if (from != nullptr)
    *room = message.msg_namelen;
  return got;
}

ssize_t recv(int fd, void* buffer, size_t size, int flags) {
  return recvfrom(fd, buffer, size, flags, nullptr, nullptr);
}

// NOLINTBEGIN(bugprone-reserved-identifier): see descriptors.cpp
ssize_t __recv_chk(int fd, void* buffer, size_t size, size_t, int flags) {
  return recv(fd, buffer, size, flags);
}

ssize_t __recvfrom_chk(int fd, void* buffer, size_t size, size_t, int flags, sockaddr* from,
                       socklen_t* room) {
  return recvfrom(fd, buffer, size, flags, from, room);
}
// NOLINTEND(bugprone-reserved-identifier)

} // extern "C"

} // namespace holdfast::chaos::simulation
