// Supervision across the cluster (architecture §2, §3): what consensus is told about this member's health and about the
// others', and how an actor watches one of another member.
#pragma once

#include "messages/links.hpp"
#include "messages/role_preferences.hpp"
#include "messages/vip.hpp"
#include "messages/vitals.hpp"
#include "messages/watches.hpp"

#include <caf/all.hpp>

#include <cstdint>
#include <string>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::actor_health)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::host_vitals)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::listener_faults)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::watch_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::remote_down)

namespace holdfast::msg {

using pulse_atom = caf::atom_constant<caf::atom("pulse")>;
using vitals_atom = caf::atom_constant<caf::atom("vitals")>;
using listener_atom = caf::atom_constant<caf::atom("listener")>;
using unreached_atom = caf::atom_constant<caf::atom("unreached")>;
using summary_atom = caf::atom_constant<caf::atom("summary")>;
using measure_atom = caf::atom_constant<caf::atom("measure")>;
using drain_atom = caf::atom_constant<caf::atom("drain")>;
using watch_atom = caf::atom_constant<caf::atom("watch")>;
using unwatch_atom = caf::atom_constant<caf::atom("unwatch")>;
using remote_down_atom = caf::atom_constant<caf::atom("remotedown")>;

/// consensus as those see it who look after this member.
using supervised_actor = lease_source_actor::extend<
    /// From the supervisor, four times a second and at every change.
    caf::reacts_to<pulse_atom, actor_health>, caf::reacts_to<vitals_atom, host_vitals>,
    /// How many calls in a row this member's own listener has not answered.
    caf::reacts_to<listener_atom, std::uint32_t>,
    /// All other faults of listeners. Replaces the previous list.
    caf::reacts_to<listener_atom, listener_faults>,
    /// The active member (raft id) to which this member's calls fail; empty: none. Holds for three seconds.
    caf::reacts_to<unreached_atom, std::string>, caf::reacts_to<prefer_atom, role_preferences>,
    /// From links: a member's raft id and its digest (store/member_digest.hpp).
    caf::reacts_to<digest_atom, std::string, std::string>,
    /// From links: the summaries that a member sent (store/member_summary.hpp), and this member's measured links.
    caf::reacts_to<summary_atom, std::string>, caf::reacts_to<measure_atom, std::vector<link_row>>,
    /// This member is no candidate for the active role for so many seconds from now; 0 ends that.
    caf::replies_to<drain_atom, std::uint32_t>::with<admin_result>>;

/// links as consensus and watchers see it.
using supervising_links_actor = digest_links_actor::extend<
    /// A digest for the member with that raft id; lost while its link is down.
    caf::reacts_to<digest_atom, std::string, std::string>,
    /// The same for summaries. Then the request to measure the links, and to tell consensus.
    caf::reacts_to<summary_atom, std::string, std::string>, caf::reacts_to<measure_atom>,
    /// The actor that is given gets one (remote_down_atom, remote_down), unless it calls the watch off before.
    caf::reacts_to<watch_atom, watch_order, caf::actor>, caf::reacts_to<unwatch_atom, watch_order>>;

} // namespace holdfast::msg
