#include "objects/text/ipv4_range.hpp"

#include <arpa/inet.h>

#include <charconv>
#include <string>

namespace holdfast::api {

std::optional<std::uint32_t> ipv4_number(std::string_view text) {
  in_addr parsed{};
  if (inet_pton(AF_INET, std::string(text).c_str(), &parsed) != 1)
    return std::nullopt;
  return ntohl(parsed.s_addr);
}

std::optional<ipv4_range> parse_ipv4_network(std::string_view text) {
  constexpr unsigned all_bits = 32;
  const auto slash = text.find('/');
  if (slash == std::string_view::npos)
    return std::nullopt;
  const auto address = ipv4_number(text.substr(0, slash));
  unsigned bits = 0;
  const auto read = std::from_chars(text.data() + slash + 1, text.data() + text.size(), bits);
  if (!address || read.ec != std::errc() || read.ptr != text.data() + text.size() || bits > all_bits)
    return std::nullopt;
  const auto hosts = static_cast<std::uint32_t>((std::uint64_t{1} << (all_bits - bits)) - 1);
  return ipv4_range{*address & ~hosts, *address | hosts};
}

} // namespace holdfast::api
