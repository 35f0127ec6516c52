// Lets the CLI find the daemon on this host, and lets root use it without a password. Whoever can read the base root has the
// node's data and keys anyway.
#pragma once

#include <set>
#include <string>

namespace holdfast::cli {

struct local_member {
  std::string token; ///< the cluster's API token, which all members or both nodes of a pair accept; secret
  std::string owner_token;            ///< accepted by this node alone, in every state; secret
  std::set<std::string> fingerprints; ///< the tokens are sent only to a server with one of these certificates
};

/// Empty unless `endpoint` is on loopback or where the daemon says that it listens, and `base_root` is readable.
[[nodiscard]] local_member read_local_member(const std::string& base_root, const std::string& endpoint);

/// The URL of the daemon on this host. A valid `port` (RS_API_PORT) wins, because the daemon may not have started with it yet.
[[nodiscard]] std::string local_endpoint(const std::string& base_root, const std::string& port);

} // namespace holdfast::cli
