// Nodes that know of their own removal.
#include "findings/findings_removal.hpp"

#include <algorithm>

namespace holdfast::findings {

namespace {

bool reports_removal(const examined_member& member) {
  return member.error.empty() && member.health.consensus.role == "removed";
}

} // namespace

std::vector<finding> take_removed(std::vector<examined_member>& members) {
  std::vector<finding> out;
  for (const auto& member : members) {
    if (reports_removal(member))
      out.push_back({"node-removed", severity::error, member.id,
                     "was removed from its cluster and serves no data",
                     "to use it in a cluster again, run on it: holdfast ha join TOKEN --yes; to make it a "
                     "fresh node, stop its daemon and run: holdfast ha reset"});
  }
  // A removed node's list of members is stale, and it has no links to them.
  const bool only_source = !out.empty() && std::ranges::all_of(members, [](const examined_member& one) {
    return reports_removal(one) || one.second_hand || !one.error.empty();
  });
  std::erase_if(members, [only_source](const auto& one) { return only_source || reports_removal(one); });
  return out;
}

} // namespace holdfast::findings
