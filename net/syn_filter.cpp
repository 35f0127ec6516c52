#include "net/syn_filter.hpp"

#include <boost/asio/ip/udp.hpp>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace holdfast::net {
namespace {

bool set_minimum_ttl(int socket, int ttl) {
  // An IPv6 socket needs both options, because it may also accept IPv4. An IPv4 socket refuses this one.
  ::setsockopt(socket, IPPROTO_IPV6, IPV6_MINHOPCOUNT, &ttl, sizeof ttl);
  return ::setsockopt(socket, IPPROTO_IP, IP_MINTTL, &ttl, sizeof ttl) == 0;
}

} // namespace

bool drop_syns(int listener) {
  constexpr int highest_ttl = 255;
  return set_minimum_ttl(listener, highest_ttl);
}

void stop_dropping(int socket) {
  set_minimum_ttl(socket, 0);
}

bool can_bind_address(const std::string& ip) {
  boost::system::error_code malformed;
  const boost::asio::ip::udp::endpoint where(boost::asio::ip::make_address(ip, malformed), 0);
  if (malformed)
    return false;
  const int probe = ::socket(where.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (probe < 0)
    return true;
  const bool bound = ::bind(probe, where.data(), static_cast<socklen_t>(where.size())) == 0;
  ::close(probe);
  return bound;
}

} // namespace holdfast::net
