// Infers the addresses and interfaces of a member. An ambiguous choice is an error that lists the candidates. Pure.
#pragma once

#include "nodefiles/host_facts.hpp"
#include "store/ha_state.hpp"
#include "store/virtual_ip.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

/// This host's IP for traffic between members. `configured` is the daemon's --static-ip or --listen. `neighbor` is the address of
/// a member or a virtual IP, and may be empty. `virtual_ips` are never chosen.
[[nodiscard]] msg::result<std::string> choose_address(const host_facts& host, const std::string& configured,
                                                      const std::string& neighbor,
                                                      const std::vector<std::string>& virtual_ips);
/// The interface that `vip` names, else the only one in its subnet. `own_ip` decides between several.
[[nodiscard]] msg::result<std::string> choose_interface(const host_facts& host, const msg::virtual_ip& vip,
                                                        std::string_view own_ip);
/// Sets consensus_addr and bind_addr. `advertise` is HOST[:PORT], or empty for `local`.
msg::result<void> set_member_address(msg::ha_state& state, const net::ip_endpoint& local,
                                     const std::string& advertise);
/// Moves a member whose address is gone to the one that its DNS name has now, which is among `resolved`. False: no change.
bool follow_own_name(msg::ha_state& state, const host_facts& host, const std::vector<std::string>& resolved);
/// Empty if neither the state nor --static-ip gives an address. `static_ip` is the option as given.
[[nodiscard]] std::string advertised_api_url(const msg::ha_state& state, const std::string& static_ip,
                                             std::uint16_t api_port);

} // namespace holdfast::cluster
