// Tests the UDP port on which members receive release tickets.
//
// The probe leaves from a temporary port and names the sender's own. The member replies to both ports, because a stateful firewall
// passes the first reply even if it blocks the second. The replies are smaller than the probe, and are never answered.
#pragma once

#include "net/address.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/udp.hpp>

#include <string_view>
#include <utility>

namespace holdfast::net {

enum class udp_path : std::uint8_t { open, outbound_blocked, inbound_blocked };

/// Takes up to three seconds. Throws boost::system::system_error if it cannot bind `own`.
[[nodiscard]] boost::asio::awaitable<udp_path> probe_udp(net_address own, std::uint16_t advertised_port,
                                                         net_address member);
/// False if the datagram is no probe.
bool answer_udp_probe(boost::asio::ip::udp::socket& socket, const boost::asio::ip::udp::endpoint& from,
                      std::string_view datagram);

} // namespace holdfast::net
