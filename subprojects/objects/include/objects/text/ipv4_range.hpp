// IPv4 addresses and networks as numbers. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace holdfast::api {

[[nodiscard]] std::optional<std::uint32_t> ipv4_number(std::string_view text);

/// IPv4 addresses as numbers, both ends included.
struct ipv4_range {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  [[nodiscard]] bool holds(std::uint32_t address) const { return first <= address && address <= last; }
};
/// The addresses of "10.0.0.0/24"; nothing when the text is no IPv4 network in CIDR form.
[[nodiscard]] std::optional<ipv4_range> parse_ipv4_network(std::string_view text);

} // namespace holdfast::api
