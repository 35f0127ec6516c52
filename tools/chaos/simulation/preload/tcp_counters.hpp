// The counters of TCP_INFO, from which members learn that a link loses packets. The link proxy makes the delays of that loss.
#pragma once

#include <cstddef>

namespace holdfast::chaos::simulation {

/// For a descriptor that has just become a socket. Returns it.
int reset_tcp_counters(int fd);
void count_sent(int fd, std::size_t bytes);

} // namespace holdfast::chaos::simulation
