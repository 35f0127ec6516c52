// raft/member.key: the key by which the other members know this one. Its certificates are made for it, and its
// public half stands in its member record. One line, base64 of 64 bytes (seed, then public key), mode 0600.
//
// It belongs to the base root and not to a life in one cluster: an enrolment, the way back from one, and a
// backup of the old log leave it where it is. A copy of a member's base root has its key too, since it is the
// same member; a copy of a node that stands alone gets a key of its own. Blocking.
// Requirements: TLS-08, TLS-11.
#pragma once

#include "crypto/identity.hpp"
#include "nodefiles/state_file.hpp"

#include <optional>
#include <string>

namespace holdfast::cluster {

struct stored_key {
  net::private_key key;
  std::string note; ///< what was wrong with the file and what became of it; empty: nothing was
};

/// Makes a key where there is none, where the file is damaged (which is kept aside), or when it must be
/// `afresh`. Nothing: the file cannot be read or written, and `error` says why. `root`: the base root.
[[nodiscard]] std::optional<stored_key> load_member_key(const std::string& root, bool afresh,
                                                        io_error& error);

} // namespace holdfast::cluster
