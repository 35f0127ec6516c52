// The parts of examine(). Each appends its findings to `out`. Internal to this folder; pure.
#pragma once

#include "findings/findings.hpp"
#include "findings/health_fields.hpp"

namespace holdfast::findings {

/// What a member that answered says of its own disk, clock, actors and links.
void examine_member(const examined_member& member, const std::vector<examined_member>& members,
                    std::vector<finding>& out);
/// The virtual address. Finds nothing where no address is guarded (a node alone, or a load balancer's cluster).
void examine_vip(const std::vector<examined_member>& members, std::vector<finding>& out);
/// Roots, certificates, keys. `now_s`: seconds since the Unix epoch.
void examine_trust(const std::vector<examined_member>& members, std::uint64_t now_s,
                   std::vector<finding>& out);
void examine_files(const std::vector<examined_member>& members, std::vector<finding>& out);
void examine_services(const std::vector<examined_member>& members, std::vector<finding>& out);
/// A synchronous pair. Finds nothing where there is none.
void examine_standby(const std::vector<examined_member>& members, std::vector<finding>& out);
/// True when one of them is a node of a synchronous pair: it has no majority that could be judged.
[[nodiscard]] bool paired(const std::vector<examined_member>& members);

} // namespace holdfast::findings
