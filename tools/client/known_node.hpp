// What the CLI remembers of a server between two commands: whose certificate it showed, which members its
// cluster has, and the tokens it gave. There is one record for each endpoint, as the user names it. What one
// server says never changes the record of another. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::cli {

inline constexpr std::uint16_t default_api_port = 8092;

struct known_node {
  /// SHA-256 (lower-case hex) of the certificate seen at the endpoint itself, while no member that the
  /// cluster names has it: a server met for the first time, or a balancer.
  std::string own;
  std::set<std::string> fingerprints; ///< of the members: any of them may answer behind a virtual address
  std::vector<std::string> members;   ///< their API URLs, the endpoint itself left out
  std::int64_t told_s = 0;            ///< Unix time at which the server was asked for its members; 0: ask
  std::map<std::string, std::string> tokens; ///< by user

  [[nodiscard]] bool met() const { return !own.empty() || !fingerprints.empty(); }
  [[nodiscard]] bool believes(const std::string& shown) const {
    return (!own.empty() && shown == own) || fingerprints.count(shown) != 0;
  }
};

/// Reads a record. Any other text gives an empty one, so that the server is met for the first time.
[[nodiscard]] known_node parse_known_node(const std::string& text);
[[nodiscard]] std::string to_text(const known_node& node);

/// Takes over what a server says of its cluster's members (the answer to system/consensus/peers). The
/// server's certificate was found right before. `shown` is the certificate seen at the endpoint, empty when
/// another member was asked. Members that are not listed any more lose their trust.
void learn_members(known_node& node, const std::string& endpoint, const std::string& shown,
                   const value& peers);

/// "host port" of an endpoint: the same for all spellings of one URL.
[[nodiscard]] std::string place_of(const std::string& endpoint);

/// SHA-256 as a person may copy it (colons, blanks, upper case, "SHA256:") to lower-case hex. Throws failure
/// for anything else.
[[nodiscard]] std::string plain_fingerprint(const std::string& text);

/// The refusal to speak to a server whose certificate is not the remembered one, with what to do about it.
[[nodiscard]] std::string changed_certificate(const std::string& endpoint, const std::string& shown);

/// True when only the node that was named can answer, because its own state, log or role is asked for. Any
/// member answers everything else. `path` is below /api/v3/.
[[nodiscard]] bool concerns_one_node(const std::string& path);

/// False for a write that is done each time it is asked for, whatever its Idempotency-Key: the role would
/// move twice, and a second removal would find nobody. `path` is below /api/v3/.
[[nodiscard]] bool may_be_repeated(const std::string& path);

} // namespace holdfast::cli
