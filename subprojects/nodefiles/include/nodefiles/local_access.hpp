// How programs on this host find the running daemon, and how the owner of its base root authenticates to it.
//
//   api-url           one line; mode 0644
//   owner-token.json  {"Token", "Fingerprint"}; mode 0600
//
// The daemon writes both at its start. All functions take the base root and block.
#pragma once

#include "nodefiles/state_file.hpp"

#include <string>

namespace holdfast::cluster {

struct owner_credential {
  std::string token;       ///< secret; valid only at this daemon, until it exits
  std::string fingerprint; ///< of the node's certificate, wherever its file is

  static void fields(auto& self, auto&& map) { map("Token", self.token, "Fingerprint", self.fingerprint); }
  bool operator==(const owner_credential&) const = default;
};

/// Writes the files that differ.
[[nodiscard]] io_error save_local_access(const std::string& root, const std::string& api_url,
                                         const owner_credential& owner);
/// Both are empty if the file is missing, invalid or not readable by this user.
[[nodiscard]] std::string load_local_api_url(const std::string& root);
[[nodiscard]] owner_credential load_owner_credential(const std::string& root);

} // namespace holdfast::cluster
