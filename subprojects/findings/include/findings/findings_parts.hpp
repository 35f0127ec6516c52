// The parts of examine(). Each appends its findings to `out`. Internal to this folder; pure.
#pragma once

#include "findings/findings.hpp"

namespace holdfast::findings {

inline constexpr const char* address_script_remedy =
    "install the script on that member, owned by root and executable, and run there: holdfast ha renumber "
    "--interface-script FILE";

inline constexpr std::uint64_t day_s = 24 * 60 * 60;
inline constexpr std::uint64_t slow_sync_us = 100'000;

/// Adds what the members that responded know of those that did not, and sets `heard` and `cut_off`.
[[nodiscard]] std::vector<examined_member> with_digests(std::vector<examined_member> members);
/// The link from one member to the one with that ConsensusID, in whichever way its release reports it.
[[nodiscard]] msg::link_health link_of(const examined_member& from, const std::string& to);
/// It runs, and the larger side of any partition hears it.
[[nodiscard]] inline bool is_in_reach(const examined_member& member) {
  return (member.error.empty() || member.heard) && !member.cut_off;
}
/// Marks the findings that follow from others, and orders all. `leader`: its ConsensusID, or empty.
[[nodiscard]] std::vector<finding> with_causes(std::vector<finding> found, const std::string& leader);
[[nodiscard]] std::string state_of(const msg::member_health& health, msg::part actor);
/// Whether the actor is reported as failed, stuck or suspended, so that its silence needs no finding.
[[nodiscard]] bool has_actor_finding(const msg::member_health& health, msg::part actor);
/// Whether a write to its log waits for the disk (rule R4), which its digest tells too.
[[nodiscard]] bool has_stalled_disk(const msg::member_health& health);
/// Whether its log's disk is slow together with those of a majority, which is one finding for all of them.
[[nodiscard]] bool shares_slow_storage(const examined_member& member,
                                       const std::vector<examined_member>& members);

/// Links between members that are in reach.
void examine_links(const std::vector<examined_member>& members, const std::string& leader, std::vector<finding>& out);
/// Shared faults, and duties that a member cannot report as lost itself.
void examine_duties(const std::vector<examined_member>& members, std::vector<finding>& out);
/// What a member that answered says of its own disk, clock and actors.
void examine_member(const examined_member& member, const std::vector<examined_member>& members,
                    std::vector<finding>& out);
/// The virtual address. Finds nothing where no address is guarded (a node alone, or a load balancer's cluster).
void examine_vip(const std::vector<examined_member>& members, std::vector<finding>& out);
/// Roots, certificates, keys. `now_s`: seconds since the Unix epoch.
void examine_trust(const std::vector<examined_member>& members, std::uint64_t now_s,
                   std::vector<finding>& out);
void examine_backups(const std::vector<examined_member>& members, std::vector<finding>& out);
void examine_files(const std::vector<examined_member>& members, std::vector<finding>& out);
void examine_services(const std::vector<examined_member>& members, std::vector<finding>& out);
void examine_space(const std::vector<examined_member>& members, std::vector<finding>& out);
/// Settings that must be equal on all members, and names that must differ.
void examine_settings(const std::vector<examined_member>& members, std::vector<finding>& out);
/// A synchronous pair. Finds nothing where there is none.
void examine_standby(const std::vector<examined_member>& members, std::vector<finding>& out);
/// True when one of them is a node of a synchronous pair: it has no majority that could be judged.
[[nodiscard]] bool paired(const std::vector<examined_member>& members);

} // namespace holdfast::findings
