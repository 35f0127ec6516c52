#include "tools/runner/dhcp/addresses.hpp"

#include "tools/client/documents/json_access.hpp"
#include "util/ip_text.hpp"
#include "util/unique_fd.hpp"
#include "util/values.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <sys/socket.h>

#include <algorithm>
#include <memory>
#include <system_error>

namespace holdfast::cli {

std::optional<std::uint32_t> parse_ipv4(std::string_view address) {
  in_addr parsed{};
  if (address.find('\0') != std::string_view::npos ||
      ::inet_pton(AF_INET, std::string(address).c_str(), &parsed) != 1)
    return std::nullopt;
  return ntohl(parsed.s_addr);
}

std::uint32_t require_ipv4(std::string_view address) {
  const auto parsed = parse_ipv4(address);
  if (!parsed)
    throw failure{"expected an IPv4 address"};
  return *parsed;
}

std::string dotted(std::uint32_t address) {
  return fmt::format("{}.{}.{}.{}", address >> 24U, address >> 16U & 255U, address >> 8U & 255U,
                     address & 255U);
}

void require_one_local(const std::vector<std::string>& addresses) {
  for (const auto& address : addresses) {
    const net::unique_fd probe(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    sockaddr_in local{};
    local.sin_family = AF_INET;
    local.sin_addr.s_addr = htonl(require_ipv4(address));
    if (::bind(probe.get(), reinterpret_cast<const sockaddr*>(&local), sizeof local) == 0 ||
        errno != EADDRNOTAVAIL)
      return;
  }
  throw failure{fmt::format("this host has none of the addresses in `listen` ({}): correct the service file",
                            fmt::join(addresses, ", "))};
}

link_addresses local_links() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot list this host's addresses");
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(first, ::freeifaddrs);
  link_addresses out;
  for (const auto* one = first; one != nullptr; one = one->ifa_next) {
    const std::string label = one->ifa_name; // eth0:1 is an address of eth0
    if (one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET)
      out[label.substr(0, label.find(':'))].insert(
          ntohl(reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr.s_addr));
  }
  return out;
}

std::string canonical_mac(std::string_view token) {
  auto digits = util::to_lower(util::trim(token));
  std::erase_if(digits, [](char c) { return c == ':' || c == '-' || c == '.'; });
  if (digits.size() != 12 || digits.find_first_not_of("0123456789abcdef") != std::string::npos)
    return {};
  for (std::size_t at = 10; at > 0; at -= 2)
    digits.insert(at, 1, ':');
  return digits;
}

std::optional<dhcp_network> network_of(const value& subnet) {
  const auto cidr = net::parse_cidr(text(subnet, "Subnet")).value_or(net::ip_prefix{});
  const auto inside = parse_ipv4(cidr.address);
  if (!inside)
    return std::nullopt;
  const auto mask = static_cast<std::uint32_t>(~0ULL << (32 - cidr.length));
  return dhcp_network{*inside & mask, mask, &subnet};
}

std::vector<dhcp_network> networks_of(const value& subnets) {
  if (!subnets.IsArray())
    throw failure{"the server did not return a list of subnets"};
  std::vector<dhcp_network> out;
  for (const auto& one : subnets.GetArray()) {
    if (const auto network = network_of(one))
      out.push_back(*network);
  }
  return out;
}

const dhcp_network* find_network(const std::vector<dhcp_network>& networks, std::uint32_t address) {
  const auto found = std::ranges::find_if(
      networks, [address](const dhcp_network& one) { return (address & one.mask) == one.address; });
  return found == networks.end() ? nullptr : &*found;
}

} // namespace holdfast::cli
