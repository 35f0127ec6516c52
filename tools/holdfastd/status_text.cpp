#include "tools/holdfastd/status_text.hpp"

#include <algorithm>

namespace holdfast::daemon {

namespace {

std::string member_status_text(const msg::node_status& node, const msg::consensus_status& status) {
  const auto own = std::ranges::find(status.rows, status.node_id, &msg::member_row::consensus_id);
  const std::string role = node.active_id.empty()                      ? "no member is active"
                           : node.serves_clients()                     ? "active"
                           : node.holds_role()                         ? "not serving"
                           : own != status.rows.end() && own->observer ? "observer"
                                                                       : "passive";
  const auto linked = static_cast<std::size_t>(
      std::ranges::count_if(status.rows, [](const auto& row) { return !row.learner && !row.offline; }));
  const auto majority = status.voters / 2 + 1;
  return role + ", " + std::to_string(linked) + " of " + std::to_string(status.voters) + ", " +
         (linked < majority ? "no quorum"
          : !status.write_refusal.empty()
              ? status.write_refusal
              : "failure tolerance " +
                    std::to_string(std::min(linked - majority, status.failure_tolerance.value_or(linked))));
}

std::string role_text(const msg::node_status& node, const std::optional<msg::consensus_status>& consensus) {
  using enum msg::node_role;
  if (node.role == forming)
    return "waiting to form a cluster, or its cluster may not serve; holdfast status says why";
  if (!consensus)
    return "the replicated state does not respond";
  if (node.role == removed || node.raft_role == raft::role::removed)
    return "removed from its cluster";
  if (node.role == active || node.role == passive)
    return member_status_text(node, *consensus);
  if (node.role == pair_standby || node.role == pair_empty)
    return "passive node of a pair";
  if (node.awaits_enrolment)
    return "waiting to join a cluster";
  return std::string(node.role == pair_active ? "active node of a pair" : "standalone") +
         (node.serves_clients() ? "" : ", not serving");
}

} // namespace

std::string status_text(const msg::node_status& node, const std::optional<msg::consensus_status>& consensus,
                        const msg::installed_program& installed) {
  auto text = role_text(node, consensus);
  if (installed.replaced && !installed.version.empty())
    text += "; " + installed.version + " installed, " HOLDFAST_VERSION " running";
  return text;
}

} // namespace holdfast::daemon
