// What a node says of itself to its cluster.
#pragma once

#include "actors/cluster/known_facts.hpp"
#include "messages/cluster_replies.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

/// The record of this node when it runs with `as`, which need not be what it runs with now.
[[nodiscard]] msg::member_record record_of(const msg::ha_state& as, const known_facts& known,
                                           const cluster_config& config);

/// The cluster knows this member by another key than the one it has: nobody believes its certificates.
[[nodiscard]] bool has_foreign_key(const known_facts& known, const cluster_config& config);

/// What people call a member. Of one that told no name it is the id of its server, and before that is known its ConsensusID.
[[nodiscard]] std::string name_of_member(const std::string& consensus_id, const known_facts& known,
                                         const cluster_config& config);
[[nodiscard]] std::string name_of_member(const std::string& consensus_id, const msg::ha_state& own,
                                         const msg::cluster_facts& records, const std::string& own_name);
/// The members of the configuration in effect; empty while consensus has not spoken.
[[nodiscard]] std::vector<msg::routed_member> known_members(const known_facts& known,
                                                            const cluster_config& config);

/// A standalone node without --static-ip only guesses its ApiUrl, so clients and enrolment must not depend on it.
[[nodiscard]] msg::ha_state without_inferred_url(msg::ha_state state, const cluster_config& config);
/// The nodes of this node's pair, itself included, by ConsensusID. Empty outside a pair.
[[nodiscard]] std::vector<msg::pair_node> pair_nodes(const known_facts& known, const cluster_config& config);

/// This node's state as the basis of an enrolment with `posted`.
[[nodiscard]] msg::ha_state state_to_enrol(const msg::ha_state& own, const msg::ha_state& posted,
                                           const cluster_config& config);
/// By name or ConsensusID.
[[nodiscard]] msg::result<msg::member_record> find_named_member(const msg::cluster_facts& cluster,
                                                                const std::string& name);
/// Why `feature` must wait for the format gate; empty if it is available.
[[nodiscard]] std::string needs_setup_format(const msg::ha_state& state, const msg::cluster_facts& records,
                                             std::string_view feature);
/// The stage is "waiting" if `progress` is not empty.
[[nodiscard]] msg::cluster_answer report_setup(const known_facts& known, const cluster_config& config,
                                               const std::string& progress);

} // namespace holdfast::cluster
