// Follows what dnsmasq's configuration depends on besides subnets and reservations.
#pragma once

#include "tools/runner/dnsmasq_config.hpp"

namespace holdfast::cli {

class dhcp_state_poller {
public:
  /// `account` is that of dnsmasq.
  explicit dhcp_state_poller(service_account account) : account_(std::move(account)) {}

  /// Makes requests only where something may have changed. Throws as member_client does.
  [[nodiscard]] const dhcp_state& poll(member_client& client, const dnsmasq_settings& wanted,
                                       std::uint64_t subnets_revision);

private:
  void poll_leases(member_client& client, std::uint64_t subnets_revision);
  void poll_addresses(const dnsmasq_settings& wanted);
  void poll_boot_files(member_client& client, const dnsmasq_settings& wanted);
  void poll_uploads(member_client& client, const dnsmasq_settings& wanted);

  service_account account_;
  dhcp_state state_;
  std::optional<std::uint64_t> subnets_revision_;
  bool several_subnets_ = false;
  std::string leases_revision_;
  std::chrono::steady_clock::time_point list_leases_at_;
  std::chrono::steady_clock::time_point check_files_at_;
};

} // namespace holdfast::cli
