// Makes a TCP listener ignore new connections. The client's kernel sends the SYN again after a second, so the application
// sees a slow connect instead of an error. Any thread.
//
// This demands a TTL of 255 (RFC 5082), whereas hosts send 64 or 128. A BPF filter could select by address, but recent
// kernels refuse one on a TCP socket of an unprivileged process.
#pragma once

#include <string>

namespace holdfast::net {

/// Applies to all addresses of the listener. False if the kernel refuses.
[[nodiscard]] bool drop_syns(int listener);
/// Undoes drop_syns(). A connection whose handshake completed meanwhile has inherited the setting and needs this too.
void stop_dropping(int socket);

/// True while the address is on an interface of this host, and always with the sysctl ip_nonlocal_bind.
[[nodiscard]] bool can_bind_address(const std::string& ip);

} // namespace holdfast::net
