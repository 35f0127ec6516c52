// What the replicated records say of the trust between members. Pure; any thread.
// Requirements: REM-07, TLS-11.
#pragma once

#include "crypto/identity.hpp"
#include "store/cluster_records.hpp"
#include "store/ha_state.hpp"
#include "store/trust_rules.hpp"

#include <optional>
#include <string>
#include <vector>

namespace holdfast::cluster {

/// Whose key is whose, as far as this node's log goes. In a cluster of an older format the roots alone vouch: a
/// member that went back to release 0.1.0 shows a new key with each certificate.
[[nodiscard]] msg::trust_facts_ptr trust_from(const msg::cluster_facts& records);

/// The root that signs and the token of `state` are those by which a newcomer gets in. After a removal they are
/// not, until the rotation has replaced both. Throws net::identity_error when a root cannot be read.
[[nodiscard]] bool opens_cluster(const msg::ha_state& state, const msg::cluster_facts& records);

/// What takes the place of the cluster's token when a member is removed. From format 2 on nothing does: the rotation makes
/// the next one when it can be sealed with a key that the removed member lacks. Before that, nothing is sealed, and a
/// member of 0.1.0 may be active next, which never makes a token: so here is a random one.
[[nodiscard]] std::optional<msg::token_record> token_after_removal(const msg::cluster_facts& records);

/// Keys whose release tickets count (vip.hpp): a removed member still has those of older roots. Throws
/// net::identity_error when a root cannot be read.
[[nodiscard]] std::vector<std::string> keys_for_tickets(const std::vector<msg::trust_root>& roots,
                                                        std::uint64_t cut_below);

/// With which whoever answers a newcomer proves that he is the cluster: the root that signs and newer ones. A removed member
/// may have the earlier ones. Throws net::identity_error when a root cannot be read.
[[nodiscard]] std::vector<net::certificate> roots_that_prove(const std::vector<msg::trust_root>& roots);

} // namespace holdfast::cluster
