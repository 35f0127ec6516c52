// What the kernel knows about TCP connections. No call waits for the network. Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::util {

/// The counters wrap, so only their differences have a meaning.
struct tcp_statistics {
  std::uint32_t round_trip_us = 0; ///< smoothed; 0: not known
  std::uint32_t sent = 0;          ///< segments with data, including retransmissions
  std::uint32_t lost = 0;          ///< retransmissions, less those that the receiver reported as duplicates
  std::uint32_t delivered = 0;     ///< segments that were acknowledged
  std::uint32_t bytes = 0;         ///< sent, including retransmissions
  std::uint32_t queue_us = 0;      ///< by which the round trip exceeds the shortest one
};

/// All zero if the kernel does not tell.
[[nodiscard]] tcp_statistics tcp_statistics_of(int socket);

/// Whether a SYN from `ip` has arrived at the local `port` in the last 7 s, and the reply has not been acknowledged.
/// False if the kernel does not tell.
[[nodiscard]] bool has_half_open_connection(const std::string& ip, std::uint16_t port);

} // namespace holdfast::util
