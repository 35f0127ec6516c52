// The virtual IPs of a cluster. They move together under one lease. Pure.
#pragma once

#include "util/ip_text.hpp"

#include <string>
#include <vector>

namespace holdfast::msg {

inline constexpr std::size_t max_virtual_ips = 8;

struct virtual_ip {
  std::string cidr{};
  std::string interface {}; ///< empty: each member uses its interface in that subnet
  bool operator==(const virtual_ip&) const = default;

  /// Splits "10.0.0.9/24" or "10.0.0.9/24@eth1". Does not validate.
  [[nodiscard]] static virtual_ip parse(std::string_view text) {
    const auto at = text.find('@');
    return {net::canonical_address(text.substr(0, at)),
            std::string(at == text.npos ? "" : text.substr(at + 1))};
  }
  [[nodiscard]] std::string text() const { return interface.empty() ? cidr : cidr + "@" + interface; }
  [[nodiscard]] std::string ip() const { return std::string(net::without_prefix(cidr)); }
  static void fields(auto& self, auto&& map) { map("Address", self.cidr, "Interface", self.interface); }
};

/// VirtAddr, then ExtraVirtAddrs, of an ha_state or a global_record.
[[nodiscard]] std::vector<std::string> all_virt_addrs(const auto& settings) {
  auto out = settings.extra_virt_addrs;
  if (!settings.virt_addr.empty())
    out.insert(out.begin(), settings.virt_addr);
  return out;
}

/// The inverse. `addresses` is not empty.
void set_virt_addrs(auto& settings, const std::vector<std::string>& addresses) {
  settings.virt_addr = addresses.front();
  settings.extra_virt_addrs.assign(addresses.begin() + 1, addresses.end());
}

} // namespace holdfast::msg
