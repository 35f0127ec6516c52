// The floor for CPU per request: a server that does only what every HTTPS server must do.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::bench {

/// Responds to each HTTP/1.1 request with the same bytes, on one thread, until the process is killed.
/// `certificate` and `key` are PEM files. Throws if it cannot listen.
[[noreturn]] void serve_bare(const std::string& ipv4, std::uint16_t port, const std::string& certificate,
                             const std::string& key);

} // namespace holdfast::bench
