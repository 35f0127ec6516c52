// Lets root on a member use the CLI without a password. Whoever can read the base root has the cluster's keys anyway.
#pragma once

#include <set>
#include <string>

namespace holdfast::cli {

struct local_member {
  std::string token;                  ///< the cluster's API token; secret
  std::set<std::string> fingerprints; ///< the token is sent only to a server with one of these certificates
};

/// Empty unless `endpoint` is on loopback and `base_root` is readable. Only a member has a token.
[[nodiscard]] local_member read_local_member(const std::string& base_root, const std::string& endpoint);

} // namespace holdfast::cli
