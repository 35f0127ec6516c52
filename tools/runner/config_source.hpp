// Reads the configuration of a service from the cluster.
#pragma once

#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

struct config_set {
  std::map<std::string, std::string> files; ///< content by relative path
  std::vector<std::string> secrets;         ///< the sealed ones among them
  std::uint64_t revision = 0;               ///< of the newest file
  std::uint64_t read_at = 0;                ///< the revision of the store
  std::string timeline; ///< of the store; it changes when a restore sets the revisions back
  std::string defect;   ///< why the set is unusable
  std::string warning;  ///< what was left out
};

/// Blocks for up to half a second. Returns nothing if the set has not changed since the last call, unless `always` is set.
using config_source = std::function<std::optional<config_set>(member_client& client, bool always)>;

[[nodiscard]] config_source key_source(std::string prefix);
[[nodiscard]] config_source dnsmasq_source(dnsmasq_settings wanted, const service_account& account);

/// Masks each word of `message` that occurs in a secret: validators quote the lines that they reject. Pure.
[[nodiscard]] std::string redact_secrets(std::string_view message, const std::vector<std::string>& secrets);

} // namespace holdfast::cli
