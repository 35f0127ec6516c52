// VirtInterface is the interface of the first virtual IP, and follows it when that moves to another subnet. Pure.
#pragma once

#include "nodefiles/host_facts.hpp"
#include "store/ha_state.hpp"
#include "store/virtual_ip.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

/// The interface that `state` names for `address` as a further virtual IP (ADDRESS@INTERFACE), else its VirtInterface.
[[nodiscard]] std::string named_interface(const msg::ha_state& state, const std::string& address);

/// Where a member with `state` would hold `address` as its first virtual IP: on named_interface() if that is in the subnet,
/// else as choose_interface() decides.
[[nodiscard]] msg::result<std::string> interface_of_first(const host_facts& host, const msg::ha_state& state,
                                                          const std::string& address);
/// As choose_interface(). A script may also route an address outside all subnets. It then gets the member's VirtInterface, or
/// else the interface of the member's own address.
[[nodiscard]] msg::result<std::string> interface_for(const host_facts& host, const msg::virtual_ip& vip,
                                                     const msg::ha_state& member);

} // namespace holdfast::cluster
