#include "actors/checkup/link_carrier.hpp"

#include "util/unique_fd.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cstring>
#include <memory>

namespace holdfast::checkup {

namespace {

bool is_that_address(const sockaddr& address, const std::string& ip) {
  in6_addr wanted{};
  if (::inet_pton(address.sa_family, ip.c_str(), &wanted) != 1)
    return false;
  if (address.sa_family == AF_INET)
    return std::memcmp(&reinterpret_cast<const sockaddr_in&>(address).sin_addr, &wanted, sizeof(in_addr)) ==
           0;
  return std::memcmp(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, &wanted, sizeof wanted) == 0;
}

} // namespace

std::string interface_with(const std::string& ip) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0)
    return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owned(first, ::freeifaddrs);
  for (const auto* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr != nullptr && (one->ifa_flags & IFF_LOOPBACK) == 0 &&
        is_that_address(*one->ifa_addr, ip))
      return one->ifa_name;
  }
  return {};
}

bool has_carrier(const std::string& interface) {
  const net::unique_fd asking(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  interface.copy(request.ifr_name, sizeof request.ifr_name - 1);
  return ::ioctl(asking.get(), SIOCGIFFLAGS, &request) != 0 || (request.ifr_flags & IFF_RUNNING) != 0;
}

} // namespace holdfast::checkup
