// The virtual IP's room. Consensus tells it who may hold the address, the cluster tells it which address
// that is; it answers status calls, and members tell one another about it. Times are microseconds of the
// steady clock (CLOCK_MONOTONIC) of this host; they never travel.
#pragma once

#include "messages/consensus.hpp"
#include "messages/links.hpp"
#include "messages/notice.hpp"
#include "store/virtual_ip.hpp"

#include <caf/all.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::msg {

/// What consensus says about the right to hold the address (architecture §7). Sent whenever it changes.
struct lease_state {
  bool active = false;          ///< this node is the active one and is not handing over
  std::uint64_t epoch = 0;      ///< the term
  std::int64_t until_us = 0;    ///< the quorum lease; 0: none
  std::int64_t clear_at_us = 0; ///< every earlier holder's lease has surely ended from here on
  /// The leader of this epoch is known here, and no earlier lease is waited for: tickets of earlier epochs
  /// say nothing any more.
  bool settled = false;
  bool campaigning = false; ///< this node stands for election: the address may be probed
  bool operator==(const lease_state&) const = default;
};

/// Which address this node guards, and which members to tell when its daemon dies. Holds keys: never logged.
struct vip_setup {
  bool managed = false; ///< false: stand-alone, or a balancer owns the address (VIP-12)
  std::string cidr;     ///< VirtAddr
  std::string interface;
  std::string script;
  std::string cluster_id;
  std::string self;                           ///< raft id
  std::string own_address;                    ///< ConsensusAddr, where release tickets are received
  std::vector<std::string> targets;           ///< ConsensusAddr of the other members
  std::map<std::string, std::string> members; ///< raft id → ConsensusID, this node's included
  std::vector<std::string> root_keys;         ///< raw private keys of the trust roots, newest first
  std::vector<virtual_ip> extra{};            ///< further addresses, each with this host's interface
  bool operator==(const vip_setup&) const = default;
};
using vip_setup_ptr = std::shared_ptr<const vip_setup>;

/// Why this node is not to carry the address (empty: it may), and which other members say that they can.
struct vip_fitness {
  bool managed = false;
  std::string trouble;
  /// Until then the address may stand here although it is to go: it is being taken off, or no guard answers.
  /// A hand-over waits that long. 0: the address is off, or held.
  std::int64_t off_at_us = 0;
  std::vector<raft::node_id> fit;
  bool fit_here = false; ///< what this node's digest says: another member may hand the address over to it
  bool holding = false;
  bool link_down = false; ///< of the only interface with virtual IPs: their clients cannot be reached
  bool last_add_failed = false; ///< `fit_here` may be true again, but only so that the member gets another try
  bool operator==(const vip_fitness&) const = default;
};

/// For status calls; times are milliseconds before now, -1: never.
struct vip_status {
  bool managed = false;
  std::string cidr;
  std::string interface;
  std::string script;
  bool holding = false; ///< every address is on, and the last `add` of each succeeded
  std::uint64_t epoch = 0;
  std::int64_t lease_left_ms = 0;
  std::int64_t guard_pid = -1; ///< of the worker; -1: none
  std::int64_t keeper_pid = -1;
  std::string guard_missing; ///< what the guard was not given, such as CAP_NET_ADMIN
  bool guard_ready = false;
  bool link_up = true;
  std::string trouble;
  std::string last_error;
  std::int64_t announced_ms = -1;
  std::string conflict_mac; ///< last foreign claim
  std::int64_t conflict_ms = -1;
  std::uint64_t taken = 0;
  std::uint64_t released = 0;
  std::uint64_t lapsed = 0;   ///< taken off by the guard because no extension came
  std::uint64_t restored = 0; ///< put back after somebody deleted it
  std::uint64_t strays = 0;   ///< removed although this node did not hold it
  std::uint64_t conflicts = 0;
  std::uint64_t announcements = 0;
  std::uint64_t guard_restarts = 0;
  std::uint64_t tickets_taken = 0;
  std::uint64_t tickets_repeated = 0;  ///< known already: each ticket is sent more than once
  std::uint64_t tickets_relayed = 0;   ///< passed on to the other members over their links
  std::uint64_t tickets_refused = 0;   ///< forged, of no member, of a living holder, of an epoch that is over
  std::vector<virtual_ip> addresses{}; ///< all that are managed, VirtAddr first
  std::uint64_t pauses = 0; ///< times that the daemon and its guard were paused together, as for a VM snapshot
};

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::lease_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::vip_setup_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::vip_fitness)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::vip_status)

namespace holdfast::msg {

using lease_atom = caf::atom_constant<caf::atom("lease")>;
using release_atom = caf::atom_constant<caf::atom("release")>;
using ticket_atom = caf::atom_constant<caf::atom("ticket")>;
using digest_atom = caf::atom_constant<caf::atom("digest")>;
using script_atom = caf::atom_constant<caf::atom("script")>;
using owner_atom = caf::atom_constant<caf::atom("owner")>;
using fitness_atom = caf::atom_constant<caf::atom("fitness")>;

/// vip: has the guard hold the address while, and only while, this node may. A null setup keeps the current one, unmanaged.
using vip_actor =
    caf::typed_actor<caf::reacts_to<setup_atom, vip_setup_ptr>, caf::reacts_to<lease_atom, lease_state>,
                     /// Takes the address off; true once it is surely off and stays off until consensus says
                     /// otherwise. With `for_good` it stays off whatever anybody says.
                     caf::replies_to<release_atom, bool>::with<bool>,
                     /// From links: what a member says of itself (raft id, its digest's bytes), what happened
                     /// there, and the ticket of a third member that it received.
                     caf::reacts_to<digest_atom, std::string, std::string>,
                     caf::reacts_to<notice_atom, std::string, std::string>,
                     caf::reacts_to<ticket_atom, std::string, std::string>, caf::reacts_to<caf::tick_atom>,
                     caf::replies_to<status_atom>::with<vip_status>,
                     /// Why this host's guard could not run the program at that path; empty: it could.
                     caf::replies_to<script_atom, std::string>::with<std::string>,
                     /// Who else in the network of that interface has the address (with its prefix): a MAC;
                     /// empty: nobody answered.
                     caf::replies_to<owner_atom, std::string, std::string>::with<std::string>>;

using listen_atom = caf::atom_constant<caf::atom("listen")>;
using vacate_atom = caf::atom_constant<caf::atom("vacate")>;
/// The longest that clients delay a planned move of the virtual IP. Those who ask wait twice as long.
inline constexpr std::chrono::milliseconds vacate_limit{250};
/// The listeners as they serve the virtual IP. `listen` names the addresses, separated by spaces; `vacate` ends the connections to them.
using vip_clients_actor =
    caf::typed_actor<caf::reacts_to<listen_atom, std::string>, caf::replies_to<vacate_atom>::with<bool>>;

/// consensus as vip sees it.
using lease_source_actor = consensus_actor::extend<
    /// The holder of this term's lease is proven gone and the address free (raft::ev::release_ticket).
    caf::reacts_to<ticket_atom, std::uint64_t>, caf::reacts_to<fitness_atom, vip_fitness>>;

/// links as vip sees it: these bytes go to every member whose link is up.
using digest_links_actor =
    links_actor::extend<caf::reacts_to<notice_atom, std::string>, caf::reacts_to<ticket_atom, std::string>>;

} // namespace holdfast::msg
