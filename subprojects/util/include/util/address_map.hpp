// Rules that map old addresses to new ones. Pure.
//
//   10.0.0.1=10.1.0.7               one address
//   10.0.0.9=10.1.0.9/16            the same, with a new prefix for a virtual IP
//   10.0.0.1:8093=10.1.0.7:9093     the same, with a new port
//   10.0.0.0/24=10.1.0.0/24         every address of a network; the host bits stay
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace holdfast::net {

using address_rules = std::vector<std::string>;

/// Empty if the rules are well formed, and neither their order nor applying them twice changes the result.
[[nodiscard]] std::string check_address_rules(const address_rules& rules);
/// Applies the rules in turn to an IP address, "ip/prefix[@interface]", "ip:port" or "https://ip:port". Other text stays as it is.
[[nodiscard]] std::string map_address(const address_rules& rules, std::string_view address);
/// The rules with old and new exchanged.
[[nodiscard]] address_rules reversed(address_rules rules);

} // namespace holdfast::net
