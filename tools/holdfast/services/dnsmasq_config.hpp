// Turns subnets and reservations into configuration for dnsmasq. Every stored field is parsed and printed anew, so none can
// become a directive. Pure.
#pragma once

#include "tools/holdfast/services/config_source.hpp"

namespace holdfast::cli {

[[nodiscard]] std::optional<std::uint32_t> parse_ipv4(std::string_view address);
/// Lower case with colons; empty if it is not an Ethernet address.
[[nodiscard]] std::string canonical_mac(std::string_view token);

/// The files dnsmasq.conf, hosts and options. What cannot be expressed is left out and named in the warning.
[[nodiscard]] config_set render_dnsmasq(const value& subnets, const value& reservations,
                                        const std::vector<std::string>& listen);

} // namespace holdfast::cli
