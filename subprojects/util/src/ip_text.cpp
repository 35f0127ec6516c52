#include "util/ip_text.hpp"

#include "util/values.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

namespace holdfast::net {

namespace {

struct raw_ip {
  int family = 0;
  std::array<unsigned char, 16> bytes{};
};

std::optional<raw_ip> parse_ip(std::string_view text) {
  if (text.empty() || text.size() > INET6_ADDRSTRLEN)
    return std::nullopt;
  const std::string copy(text);
  if (copy.size() != std::strlen(copy.c_str()))
    return std::nullopt;
  for (const int family : {AF_INET, AF_INET6}) {
    raw_ip out;
    out.family = family;
    if (inet_pton(family, copy.c_str(), out.bytes.data()) != 1)
      continue;
    // ::ffff:10.0.0.5 is another spelling of 10.0.0.5 (RFC 4291 §2.5.5.2).
    constexpr std::array<unsigned char, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
    if (std::equal(mapped.begin(), mapped.end(), out.bytes.begin()))
      return raw_ip{AF_INET, {out.bytes[12], out.bytes[13], out.bytes[14], out.bytes[15]}};
    return out;
  }
  return std::nullopt;
}

std::string canonical_text(const raw_ip& ip) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(ip.family, ip.bytes.data(), text.data(), text.size());
}

std::optional<unsigned> parse_number(std::string_view text, unsigned most) {
  unsigned value = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || code != std::errc() || end != text.data() + text.size() || value > most)
    return std::nullopt;
  return value;
}

} // namespace

bool is_ip(std::string_view text) {
  return parse_ip(text).has_value();
}

bool is_loopback(std::string_view text) {
  const auto ip = parse_ip(text);
  if (!ip)
    return false;
  if (ip->family == AF_INET)
    return ip->bytes[0] == 127;
  std::array<unsigned char, 16> one{};
  one[15] = 1;
  return ip->bytes == one;
}

std::optional<ip_prefix> parse_cidr(std::string_view text) {
  const auto slash = text.find('/');
  if (slash == std::string_view::npos)
    return std::nullopt;
  const auto ip = parse_ip(text.substr(0, slash));
  if (!ip || (ip->family == AF_INET && text.find(':') != std::string_view::npos))
    return std::nullopt;
  const auto length = parse_number(text.substr(slash + 1), ip->family == AF_INET ? 32 : 128);
  if (!length)
    return std::nullopt;
  return ip_prefix{canonical_text(*ip), *length};
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
  const auto value = parse_number(text, 65535);
  if (!value || *value == 0)
    return std::nullopt;
  return static_cast<std::uint16_t>(*value);
}

std::optional<ip_endpoint> parse_endpoint(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return std::nullopt;
  auto host = text.substr(0, colon);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (bracketed)
    host = host.substr(1, host.size() - 2);
  const auto ip = parse_ip(host);
  const auto port = parse_port(text.substr(colon + 1));
  // Without brackets "::1:80" could mean two things, so an IPv6 address must wear them.
  if (!ip || !port || bracketed != (host.find(':') != std::string_view::npos))
    return std::nullopt;
  return ip_endpoint{canonical_text(*ip), *port};
}

std::string to_string(const ip_endpoint& endpoint) {
  return url_host(endpoint.address) + ":" + std::to_string(endpoint.port);
}

std::string_view without_prefix(std::string_view address) {
  return address.substr(0, address.find('/'));
}

std::string_view without_port(std::string_view endpoint) {
  const auto host = endpoint.substr(0, endpoint.rfind(':'));
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

std::string url_host(std::string_view host) {
  const bool six = host.find(':') != std::string_view::npos;
  return six ? "[" + std::string(host) + "]" : std::string(host);
}

bool same_ip(std::string_view left, std::string_view right) {
  const auto a = parse_ip(left);
  const auto b = parse_ip(right);
  return a && b && a->family == b->family && a->bytes == b->bytes;
}

std::string https_url(std::string_view address, std::uint16_t port) {
  return "https://" + to_string(ip_endpoint{canonical_address(address), port});
}

bool same_network(std::string_view cidr, std::string_view other) {
  const auto network = parse_cidr(cidr);
  const auto host = parse_cidr(other);
  if (!network || !host)
    return false;
  const auto left = parse_ip(network->address);
  const auto right = parse_ip(host->address);
  if (!left || !right || left->family != right->family)
    return false;
  for (unsigned bit = 0; bit < network->length; ++bit) {
    const auto mask = static_cast<unsigned char>(0x80U >> (bit % 8U));
    if (((left->bytes[bit / 8U] ^ right->bytes[bit / 8U]) & mask) != 0)
      return false;
  }
  return true;
}

std::optional<ip_endpoint> parse_https_url(std::string_view url) {
  constexpr std::string_view scheme = "https://";
  return url.starts_with(scheme) ? parse_endpoint(url.substr(scheme.size())) : std::nullopt;
}

std::string canonical_address(std::string_view text) {
  if (const auto ip = parse_ip(text))
    return canonical_text(*ip);
  if (const auto prefix = parse_cidr(text))
    return prefix->address + "/" + std::to_string(prefix->length);
  if (const auto endpoint = parse_endpoint(text))
    return to_string(*endpoint);
  if (const auto endpoint = parse_https_url(text))
    return "https://" + to_string(*endpoint);
  return std::string(text);
}

bool same_address(std::string_view left, std::string_view right) {
  return left == right || canonical_address(left) == canonical_address(right);
}

bool is_unspecified(std::string_view ip) {
  return same_ip(ip, "0.0.0.0") || same_ip(ip, "::");
}

std::string_view unicast_defect(std::string_view address) {
  const auto ip = parse_ip(without_prefix(address));
  if (!ip)
    return {};
  if (ip->bytes == raw_ip{}.bytes)
    return "is the unspecified address";
  if (ip->family == AF_INET ? ip->bytes[0] >> 4U == 0xE : ip->bytes[0] == 0xFF)
    return "is a multicast address";
  if (ip->family == AF_INET6)
    return {};
  const auto prefix = parse_cidr(address);
  // A /31 or /32 has neither a network nor a broadcast address (RFC 3021).
  const std::uint32_t host_mask = UINT32_MAX >> (prefix && prefix->length < 31 ? prefix->length : 0);
  std::uint32_t value = 0;
  std::memcpy(&value, ip->bytes.data(), sizeof value);
  const auto host = ntohl(value) & host_mask;
  return host == host_mask ? "is a broadcast address"
         : host == 0       ? "is the address of the network itself"
                           : "";
}

bool is_host_name(std::string_view text) {
  constexpr std::size_t longest = 253;
  return !text.empty() && text.size() <= longest && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.';
  });
}

std::optional<ip_endpoint> parse_host_port(std::string_view text) {
  if (auto literal = parse_endpoint(text))
    return literal;
  const auto colon = text.rfind(':');
  const auto port = colon == text.npos ? std::nullopt : parse_port(text.substr(colon + 1));
  auto host = text.substr(0, colon);
  host.remove_suffix(host.ends_with('.') ? 1 : 0);
  // A numeric last label is a mistyped IP address (RFC 1123 §2.1).
  if (!port || !is_host_name(host) ||
      host.substr(host.rfind('.') + 1).find_first_not_of("0123456789") == host.npos)
    return std::nullopt;
  return ip_endpoint{util::to_lower(host), *port};
}

std::optional<ip_endpoint> parse_host_port(std::string_view text, std::uint16_t port) {
  if (is_ip(text))
    return ip_endpoint{canonical_address(text), port};
  const auto complete = parse_host_port(text);
  return complete ? complete : parse_host_port(std::string(text) + ":" + std::to_string(port));
}

std::optional<std::string> dns_name(std::string_view text) {
  const auto parsed = parse_host_port(std::string(text) + ":1");
  return parsed && !is_ip(parsed->address) ? std::optional(parsed->address) : std::nullopt;
}

bool same_family(std::string_view left_ip, std::string_view right_ip) {
  const auto left = parse_ip(left_ip);
  const auto right = parse_ip(right_ip);
  return left && right && left->family == right->family;
}

bool share_subnet(std::string_view one_cidr, std::string_view other_cidr) {
  return same_network(one_cidr, other_cidr) || same_network(other_cidr, one_cidr);
}

std::string with_network(const ip_prefix& network, std::string_view ip) {
  const auto high = parse_ip(network.address).value();
  auto out = parse_ip(ip).value();
  for (unsigned bit = 0; bit < network.length; ++bit) {
    const unsigned mask = 0x80U >> (bit % 8U);
    auto& byte = out.bytes[bit / 8U];
    byte = static_cast<unsigned char>((byte & ~mask) | (high.bytes[bit / 8U] & mask));
  }
  return canonical_text(out);
}

} // namespace holdfast::net
