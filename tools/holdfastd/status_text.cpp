#include "tools/holdfastd/status_text.hpp"

#include <algorithm>

namespace holdfast::daemon {

namespace {

std::string member_status_text(const msg::consensus_status& status) {
  if (status.raft_role == raft::role::removed)
    return "removed from its cluster";
  const auto own = std::ranges::find(status.rows, status.node_id, &msg::member_row::consensus_id);
  const std::string role = status.active_id.empty()                    ? "no member is active"
                           : status.holds_activation()        ? "active"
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

} // namespace

std::string status_text(const msg::consensus_status& status, bool member, const msg::standby_place& place,
                        const msg::installed_program& installed) {
  std::string text = "standalone";
  if (member)
    text = member_status_text(status);
  else if (place.paired)
    text = place.passive ? "passive node of a pair" : "active node of a pair";
  if (installed.replaced && !installed.version.empty())
    text += "; " + installed.version + " installed, " HOLDFAST_VERSION " running";
  return text;
}

} // namespace holdfast::daemon
