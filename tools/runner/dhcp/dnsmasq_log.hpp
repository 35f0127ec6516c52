// Reads dnsmasq's log for the leases that it acknowledged, and copies the log to standard error.
//
// The lease file alone is not enough. When two interfaces with one MAC address start together, the second lease replaces the
// first in that file within a millisecond.
#pragma once

#include "tools/runner/service_context.hpp"

#include <map>

namespace holdfast::cli {

class dnsmasq_log {
public:
  /// Creates the file anew, for dnsmasq to append to.
  dnsmasq_log(const std::filesystem::path& path, uid_t owner);
  dnsmasq_log(const dnsmasq_log&) = delete;
  dnsmasq_log& operator=(const dnsmasq_log&) = delete;
  ~dnsmasq_log();

  /// MAC addresses by IPv4 address, acknowledged since the last call.
  [[nodiscard]] std::map<std::uint32_t, std::string> read_acknowledged();

private:
  net::unique_fd file_;
  off_t offset_ = 0;
  std::string last_request_; ///< IP and MAC address; an acknowledgement of anything else answers DHCPINFORM
};

} // namespace holdfast::cli
