// An IP literal with a port (CFG-19). Only the target of a peer connection may be a DNS name.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::net {

struct net_address {
  std::string ip; ///< canonical text of an IPv4 or IPv6 literal, no brackets
  std::uint16_t port = 0;

  bool operator==(const net_address&) const = default;
  /// "1.2.3.4:80" or "[::1]:80".
  [[nodiscard]] std::string text() const;
};

/// Parses "ip:port" or "[ip6]:port". On failure the result is empty and `why` says which part is wrong and
/// what it should look like. Port 0 is refused unless `allow_zero_port`. Pure; any thread.
[[nodiscard]] std::optional<net_address> parse_address(std::string_view text, std::string& why,
                                                       bool allow_zero_port = false);

/// Whom limits take an address for: an IPv4 address for itself, also written as IPv6 (::ffff:1.2.3.4), an
/// IPv6 one for its /64, which is what one customer gets (RFC 6177). Text that is no address stands for
/// itself. Pure; any thread.
[[nodiscard]] std::string address_owner(std::string_view ip);

/// True when a socket can be bound to this IP on this host now (all of 127.0.0.0/8 can). That is what
/// "present on this host" means for a consensus address (CFG-19). Makes one short system call; any thread.
[[nodiscard]] bool can_bind(const std::string& ip);

/// "::", or "0.0.0.0" on a kernel without IPv6.
[[nodiscard]] std::string any_address();

/// Like parse_address(), but `ip` may be a DNS name.
[[nodiscard]] std::optional<net_address> parse_target_address(std::string_view text, std::string& why);

} // namespace holdfast::net
