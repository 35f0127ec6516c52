// When the cluster's certificate for the API is made, and for which names. Pure but for the new key, which comes
// from the system's random source; any thread.
#pragma once

#include "net/tls/api_certificate.hpp"
#include "store/api_ca.hpp"
#include "util/ip_text.hpp"

#include <chrono>
#include <optional>

namespace holdfast::cluster {

/// `virt_addr`: as in the cluster's settings, with or without a prefix.
[[nodiscard]] net::cluster_front front_at(const std::string& virt_addr, bool load_balanced);
/// Of an ha_state or a global_record.
[[nodiscard]] net::cluster_front front_of(const auto& settings) {
  auto out = front_at(settings.virt_addr, settings.load_balanced);
  for (const auto& address : settings.extra_virt_addrs)
    out.extra_ips.emplace_back(net::without_prefix(address));
  return out;
}
/// Under which clients reach the cluster: its virtual address, host name and HaID, and `added` (store/certificate_names.hpp).
[[nodiscard]] net::certificate_names names_of_cluster(const msg::global_record& global,
                                                      const std::vector<std::string>& added = {});

/// The cluster has a certificate that this node cannot read now: the store's secrets are sealed for whoever
/// holds one of its roots.
[[nodiscard]] bool is_locked(const msg::cluster_facts& facts);
/// The record to write. Nothing outside a cluster, and while the present one will do or is locked. One that an
/// operator gave stays, whatever it names; it is written again where the cluster's settings do not have its
/// fingerprint. An API CA keeps the key of its own certificates, so that a client which has pinned an earlier one can verify the
/// next. Throws net::tls_error.
[[nodiscard]] std::optional<msg::certificate_record>
next_certificate(const msg::cluster_facts& facts, std::chrono::system_clock::time_point now,
                 const std::vector<std::string>& added_names = {}, const msg::api_ca_record& ca = {});

/// Whether the active node is to generate the API CA now.
[[nodiscard]] bool is_api_ca_due(const msg::cluster_facts& facts, const msg::api_ca_record& ca);
/// Whether a member presents `supplied` (PEM; may be empty) in place of the cluster's certificate.
[[nodiscard]] bool presents_supplied(const msg::cluster_facts& facts, const msg::api_ca_record& ca,
                                     const std::string& supplied);

} // namespace holdfast::cluster
