// Renewal of the API certificates that Holdfast generates. Implemented in api_certificate.cpp. Any thread.
#pragma once

#include "net/tls/api_certificate.hpp"
#include "util/json_fields.hpp"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

namespace holdfast::net {

/// The response to GET system/cert/public. PEM without keys.
struct public_certificates {
  std::string node;
  std::string cluster; ///< empty outside a cluster
  /// What this node has generated with one key. If `node` is not among them, an operator supplied it.
  std::vector<std::string> generated;
  std::vector<std::string> cluster_generated{}; ///< the same for `cluster`
  std::string ca{};                             ///< the API CA; empty: there is none
  std::string ca_state{};                       ///< none, pending, prepared or issuing; empty: not known
  std::string kept{};                           ///< see msg::api_ca_record
  std::string node_ca{};                        ///< see api_ca.hpp; may be empty
  std::string successor{};                      ///< this and the next two: see msg::api_ca_record
  std::string predecessor{};
  std::string endorsement{};

  static void fields(auto& self, auto&& map) {
    map("Node", self.node, "Cluster", self.cluster, "Generated", self.generated);
    map("ClusterGenerated", self.cluster_generated, "CA", self.ca, "CAState", self.ca_state);
    map("Kept", self.kept, "NodeCA", self.node_ca);
    map("Successor", json::if_set(self.successor), "Predecessor", json::if_set(self.predecessor));
    map("Endorsement", json::if_set(self.endorsement));
  }
};

/// True if the certificate is valid for all these names, and possibly others.
[[nodiscard]] bool covers(const certificate_info& shown, const certificate_names& names);
/// True if it expires within 30 days or is not valid yet. A clock that was obviously never set is ignored.
[[nodiscard]] bool dates_need_renewal(const certificate_info& shown,
                                      std::chrono::system_clock::time_point now);
/// A new self-signed certificate for the same key. Throws tls_error.
[[nodiscard]] std::string sign_again(const pem_pair& pair, const certificate_names& names);
/// Compares the public keys of two PEM certificates. Throws identity_error.
[[nodiscard]] bool have_same_key(const std::string& left, const std::string& right);
/// Adds to a bounded list of the certificates of one key.
void append_generated(std::vector<std::string>& list, std::string pem);
/// Writes `next` to the file `cert` if it still holds `expected`; otherwise returns false. Atomic with respect to
/// write_api_certificate(). Blocks. Throws tls_error.
[[nodiscard]] bool replace_certificate(const std::filesystem::path& cert, const std::string& expected,
                                       const std::string& next);

} // namespace holdfast::net
