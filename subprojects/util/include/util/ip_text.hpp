// IP literals and "ip:port" as the settings use them. Strict (C-20): no host names, no blanks, no zones.
// Parsed values hold the canonical spelling (RFC 5952), so they compare by value. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

[[nodiscard]] bool is_ip(std::string_view text);
[[nodiscard]] bool is_loopback(std::string_view text);

struct ip_prefix {
  std::string address;
  unsigned length = 0;
  bool operator==(const ip_prefix&) const = default;
};
/// "10.0.0.5/24", "fd00::5/64". Nothing when it is not exactly that.
[[nodiscard]] std::optional<ip_prefix> parse_cidr(std::string_view text);

struct ip_endpoint {
  std::string address;
  std::uint16_t port = 0; ///< 1..65535
  bool operator==(const ip_endpoint&) const = default;
};
/// "10.0.0.5:8093", "[fd00::5]:8093".
[[nodiscard]] std::optional<ip_endpoint> parse_endpoint(std::string_view text);
/// Brackets around an IPv6 address.
[[nodiscard]] std::string to_string(const ip_endpoint& endpoint);

/// "10.0.0.5" of "10.0.0.5/24". What has no prefix stays as it is. A view into `address`.
[[nodiscard]] std::string_view without_prefix(std::string_view address);
/// "10.0.0.5" of "10.0.0.5:8093", "fd00::5" of "[fd00::5]:8093". A view into `endpoint`.
[[nodiscard]] std::string_view without_port(std::string_view endpoint);
/// A host name or address as a URL has it (RFC 3986 §3.2.2): IPv6 in brackets.
[[nodiscard]] std::string url_host(std::string_view host);
/// Two spellings of one address ("::1" and "0:0::1").
[[nodiscard]] bool same_ip(std::string_view left, std::string_view right);
/// True when both "ip/prefix" texts are well formed, of one family, and `other` lies in the network of
/// `cidr`.
[[nodiscard]] bool same_network(std::string_view cidr, std::string_view other);
/// 1..65535, decimal digits alone.
[[nodiscard]] std::optional<std::uint16_t> parse_port(std::string_view text);
/// "https://10.0.0.5:8092"
[[nodiscard]] std::string https_url(std::string_view address, std::uint16_t port);

/// The inverse of https_url().
[[nodiscard]] std::optional<ip_endpoint> parse_https_url(std::string_view url);

/// The canonical spelling of an IP address, prefix, endpoint or https_url(). Other text is returned unchanged.
[[nodiscard]] std::string canonical_address(std::string_view text);
/// Compares any of those by value. Earlier releases stored and sent addresses as they were typed.
[[nodiscard]] bool same_address(std::string_view left, std::string_view right);

[[nodiscard]] bool is_unspecified(std::string_view ip);
/// Why clients cannot connect to "ip" or "ip/prefix", as the end of a sentence. Empty if they can, or if it is malformed.
[[nodiscard]] std::string_view unicast_defect(std::string_view address);

/// Letters, digits, '-' and '.' only, at most 253.
[[nodiscard]] bool is_host_name(std::string_view text);
/// Like parse_endpoint(), but the host may also be a DNS name, which is returned in lower case.
[[nodiscard]] std::optional<ip_endpoint> parse_host_port(std::string_view text);
/// The same, with `port` if the text has none.
[[nodiscard]] std::optional<ip_endpoint> parse_host_port(std::string_view text, std::uint16_t port);
/// In lower case and without a final dot. Nothing for an IP address, a mistyped one, or a name with a port.
[[nodiscard]] std::optional<std::string> dns_name(std::string_view text);
[[nodiscard]] bool same_family(std::string_view left_ip, std::string_view right_ip);
/// In either direction, because a virtual IP is often a /32 or /128. The guard applies the same rule.
[[nodiscard]] bool share_subnet(std::string_view one_cidr, std::string_view other_cidr);
/// The network bits of `network` and the host bits of `ip`. Both are valid and of one family.
[[nodiscard]] std::string with_network(const ip_prefix& network, std::string_view ip);

} // namespace holdfast::net
