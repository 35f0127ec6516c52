// Copies leases between the cluster and dnsmasq's lease file, so that dnsmasq needs no script and no credentials.
//
// dnsmasq rewrites the file in place, so a missing line proves nothing. A released lease therefore stays stored until it expires.
#pragma once

#include "tools/runner/dhcp/dnsmasq_log.hpp"
#include "tools/runner/dhcp/held_leases.hpp"
#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

class lease_sync {
public:
  /// Writes the lease file from the cluster's leases. Call it while holding the lock, before dnsmasq starts.
  explicit lease_sync(service_context& service);
  /// Call it after dnsmasq has exited, before releasing the lock.
  void finish();

private:
  void store_changes();
  void store_displaced(const lease_table& in_file);
  void store(std::uint32_t address, const dhcp_lease& granted);
  void delete_replaced(std::uint32_t address, const std::string& mac, const lease_table& in_file);

  service_context& service_;
  member_client client_;
  std::filesystem::path file_;
  dnsmasq_log log_;
  std::map<std::uint32_t, std::string> acknowledged_; ///< from the log, and not yet compared with the file
  std::string stored_text_;                           ///< the file, when all of it was last in the cluster
  lease_table stored_;
  bool failed_ = false; ///< the last attempt to store
  std::jthread thread_;
};

} // namespace holdfast::cli
