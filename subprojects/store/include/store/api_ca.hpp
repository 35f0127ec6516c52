// The API CA, which issues the certificates that clients see. It is unrelated to the CAs that authenticate members.
//
//   _secrets  api-ca                  api_ca_record
//   _cluster  generated-certificates  ["PEM", ...]: the cluster certificates that were generated with the current key
//
// A cluster has these records from log format 5 on, and a successor from format 6 on. Pure; any thread.
#pragma once

#include "store/cluster_records.hpp"
#include "util/json_fields.hpp"

namespace holdfast::msg {

inline constexpr std::string_view api_ca_key = "api-ca";
inline constexpr std::string_view generated_certificates_key = "generated-certificates";
inline constexpr std::uint64_t api_ca_format = 5;
inline constexpr std::uint64_t successor_ca_format = 6;

struct api_ca_record {
  bool wanted = false; ///< set in every stored record; the active node generates a CA while `cert` is empty
  bool issues = false; ///< otherwise it is only exported, so that clients can be given it in advance
  std::string cert{};  ///< PEM
  std::string key{};   ///< PEM; a secret
  /// The founder's self-signed certificate, if clients may have exported it from an earlier release. It stays in use
  /// until it needs a renewal.
  std::string kept{};
  /// A member's supplied certificate takes precedence over a generated cluster certificate. Upgraded clusters lack this,
  /// because their clients trust the generated one.
  bool prefers_supplied = false;
  bool was_pair = false; ///< so clients know the nodes' supplied certificates at the virtual IP
  /// The next CA, as PEM. It is exported together with `cert`, and issues nothing until an administrator switches to it.
  std::string successor_cert{};
  std::string successor_key{}; ///< a secret
  /// The CA before the last switch, and its certificate for the key of `cert`. With them, the CLI moves its pin.
  std::string predecessor{};
  std::string endorsement{};
  /// The name constraints for the CA that is generated after a revocation. Those of an existing CA are in its certificate.
  std::vector<std::string> limits{};

  [[nodiscard]] bool is_pending() const { return wanted && cert.empty(); }
  [[nodiscard]] bool is_issuing() const { return issues && !cert.empty(); }
  /// Makes the active node generate another CA. Whoever has the key has the successor's too.
  void revoke() { cert = key = kept = successor_cert = successor_key = predecessor = endorsement = {}; }
  /// Without what describes the present members.
  [[nodiscard]] api_ca_record for_backup() const {
    auto out = *this;
    out.kept.clear();
    out.prefers_supplied = out.was_pair = false;
    return out;
  }

  bool operator==(const api_ca_record&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Wanted", self.wanted, "Issues", self.issues, "Cert", self.cert, "Key", self.key, "Kept", self.kept);
    map("PrefersSupplied", self.prefers_supplied, "WasPair", self.was_pair);
    map("SuccessorCert", json::if_set(self.successor_cert), "SuccessorKey", json::if_set(self.successor_key));
    map("Predecessor", json::if_set(self.predecessor), "Endorsement", json::if_set(self.endorsement));
    map("Limits", json::if_set(self.limits));
  }
};

/// An empty record if there is none. Nothing if this node cannot decrypt it.
[[nodiscard]] inline std::optional<api_ca_record> read_api_ca(const object_view& view) {
  const auto stored = view.get(cluster_secrets_prefix, api_ca_key);
  if (!stored)
    return api_ca_record{};
  auto record = json::decode<api_ca_record>(stored->json);
  return record && record->wanted ? std::move(record) : std::nullopt;
}

/// Adds to `tx` the write of `next`, on the condition that the record is still as in `view`.
inline void put_api_ca(transaction& tx, const object_view& view, const api_ca_record& next) {
  const std::string prefix(cluster_secrets_prefix);
  const std::string key(api_ca_key);
  const auto stored = view.get(prefix, key);
  tx.preconditions.push_back(
      {prefix, key, stored ? expectation::revision : expectation::absent, stored ? stored->rev : revision{}});
  tx.mutations.push_back({prefix, key, json::encode(next)});
}

[[nodiscard]] inline std::vector<std::string> read_generated_certificates(const object_view& view) {
  const auto stored = view.get(cluster_prefix, generated_certificates_key);
  const auto list = stored ? json::decode<std::vector<std::string>>(stored->json) : std::nullopt;
  return list.value_or(std::vector<std::string>());
}

} // namespace holdfast::msg
