// A socket filter that makes a TCP listener ignore new connections to some of its addresses. The client's kernel sends
// the SYN again after a second, so the application sees a slow connect instead of an error. Any thread.
#pragma once

#include <string>
#include <vector>

namespace holdfast::net {

/// Replaces the listener's filter. Handshakes in progress and established connections are not affected, and entries
/// that are not IP addresses are skipped. False if the kernel refuses the filter.
[[nodiscard]] bool drop_syns(int listener, const std::vector<std::string>& local_ips);
/// Removes the filter, if there is one.
void accept_syns(int listener);

} // namespace holdfast::net
