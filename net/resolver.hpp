// Resolves the names of members. Each lookup has its own thread, so a slow name delays neither an event loop, nor other names,
// nor the exit of the process, as Asio's single resolver thread would. Any thread.
#pragma once

#include <boost/asio/awaitable.hpp>

#include <string>
#include <utility>
#include <vector>

namespace holdfast::net {

/// The IP addresses of `host` in the family of `local_ip`, or in all families if that is empty. An IP literal stands for itself.
/// Looks the name up again on every call. If that fails or is slow, the result is the last one; empty: there is none.
[[nodiscard]] boost::asio::awaitable<std::vector<std::string>> resolve_host(std::string host,
                                                                            std::string local_ip);
/// The last result, without a lookup.
[[nodiscard]] std::vector<std::string> last_resolved(const std::string& host, const std::string& local_ip);
/// Blocks. Not for event loops.
[[nodiscard]] std::vector<std::string> resolve_blocking(const std::string& host);

} // namespace holdfast::net
