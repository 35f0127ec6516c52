// Who may be enrolled where, and with which settings: SEL-*, ENR-*, CFG-04, -19, -20, VER-02, -03, PRE-14 and
// REM-* as plain functions over plain facts. Every refusal says what is wrong and what to do. Pure; any
// thread.
// Requirements: LOG-04, C-05.
#pragma once

#include "messages/links.hpp"
#include "messages/log_digest.hpp"
#include "net/peer/peer_hello.hpp"
#include "nodefiles/host_facts.hpp"
#include "store/cluster_records.hpp"
#include "store/ha_state.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cluster {

/// What a node knows of itself when it is asked to enrol.
struct enrolment_ground {
  msg::ha_state current;
  host_facts host;
  std::string drp_id;
  std::size_t members = 1;                             ///< of its present cluster, itself included
  bool removed = false;                                ///< it was taken out of a cluster
  std::function<bool(const std::string& ip)> can_bind; ///< CFG-19
  std::string script_defect; ///< why the guard could not run the VirtInterfaceScript that was posted
  std::string vip_missing;   ///< what carrying a virtual address needs and this process was not given
};

/// Each a full sentence; empty: it may go on. `posted` is the state sent to the node.
[[nodiscard]] std::vector<std::string> refuse_bootstrap(const msg::ha_state& posted,
                                                        const enrolment_ground& ground);
[[nodiscard]] std::vector<std::string> refuse_join(const msg::ha_state& posted,
                                                   const enrolment_ground& ground);

/// Why that text is no VirtAddr of such a cluster.
[[nodiscard]] std::vector<std::string> refuse_address_form(const std::string& address, bool load_balanced);
/// Why this member could not go on with that VirtAddr, "ip/prefix[@interface]", in place of its present one (C-18).
[[nodiscard]] std::vector<std::string> refuse_address(const std::string& address,
                                                      const enrolment_ground& ground);

/// The same for a further virtual IP, "ip/prefix[@interface]".
[[nodiscard]] std::vector<std::string> refuse_extra_address(const std::string& address,
                                                            enrolment_ground ground);
/// Why these cannot be the virtual IPs of one cluster, on any host.
[[nodiscard]] std::vector<std::string> refuse_address_list(const std::vector<std::string>& addresses,
                                                           bool load_balanced);

/// What any enrolment makes of the state of a node: `own`, with the settings posted for it. The first member
/// and one that joins add what differs.
[[nodiscard]] msg::ha_state enrolled_state(msg::ha_state own, const msg::ha_state& posted,
                                           std::uint16_t api_port);

/// `posted` asks for what was done already: the same settings of this node in the same cluster, which is the
/// one that holds one of the roots posted. Whoever lost the answer to an enrolment and asks again is answered
/// as if the answer had arrived (ENR-16, SEL-10). `by_ticket`: what is of the cluster was not posted, and is
/// not compared.
[[nodiscard]] bool repeats_enrolment(const msg::ha_state& posted, const msg::ha_state& done, bool by_ticket);

/// Where a log ends, and what it holds up to there in one number (msg::log_digest).
struct log_end {
  std::uint64_t index = 0; ///< 0: the node is to begin with an empty log
  std::uint32_t chain = 0;
};
/// Whether the log of a newcomer is a beginning of the cluster's, as that of a pair's standby is. Then it keeps its log, and no
/// acknowledged write has fewer copies on the way (SYN-18). `own`: the cluster's log up to the same entry.
[[nodiscard]] bool begins_alike(const log_end& theirs, const msg::log_digest& own);

/// What a joining node says of itself to the active.
struct candidate {
  msg::member_record record;
  std::string ha_id; ///< as posted to it; must be the cluster's
  bool load_balanced = false;
  std::string virt_addr;
  std::uint64_t protocol = net::newest_protocol;        ///< newest it speaks with members (VER-03)
  std::uint64_t oldest_protocol = net::oldest_protocol; ///< and the oldest
  log_end log{};
  std::string replaces{}; ///< see msg::token_join
};
/// `own` is the active member's record. `linked`: raft ids whose links with it are up.
[[nodiscard]] std::vector<std::string>
refuse_candidate(const candidate& who, const msg::cluster_facts& cluster, const msg::member_record& own,
                 std::size_t most_members, const std::function<bool(const std::string&)>& linked = {});

/// A member writes its own record and no other one: `caller` is the raft id that its certificate names,
/// `stored` what stands under the ConsensusID of `told`, null where nothing does; `format` is the cluster's.
[[nodiscard]] bool may_write_record(const msg::member_record& told, const msg::member_record* stored,
                                    std::string_view caller, std::uint64_t format);

/// "name (ConsensusID)" for a message; the id only, when the record has no name.
[[nodiscard]] std::string member_label(const std::string& consensus_id, const msg::member_record& record);

/// Why the cluster cannot move to the newest format yet: a sentence for each member that could not follow, or
/// cannot be asked, observers and those that catch up too. `linked`: raft ids whose links with this node are up.
[[nodiscard]] std::vector<std::string> refuse_gate(const msg::members_info& members,
                                                   const msg::cluster_facts& cluster,
                                                   const std::function<bool(const std::string&)>& linked);

/// Incarnations from here on are counted by the cluster, not by the node: the raft id carries the number, so
/// that the cluster need not remember each id that was removed (raft::id_number).
inline constexpr std::uint64_t first_numbered = 1'000'000;
/// That of the next newcomer: greater than all that are or were members.
[[nodiscard]] std::uint64_t next_incarnation(const msg::members_info& members);

/// Raft ids are single-use. The first incarnation is the ConsensusID itself: of the node that founded the
/// cluster. A numbered one ends like the ConsensusID, so that people who read a log know whose it is. Release
/// 0.1.0 counted incarnations by node, from 2, and took a SHA-256 shaped as a version 8 UUID.
[[nodiscard]] std::string raft_id_of(std::string_view consensus_id, std::uint64_t incarnation);

} // namespace holdfast::cluster
