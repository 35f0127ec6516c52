#include "actors/health/plantable.hpp"

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"

#include <algorithm>
#endif

namespace holdfast::node {

std::vector<findings::finding>
reported_findings(std::vector<findings::finding> found,
                  [[maybe_unused]] const std::vector<findings::examined_member>& members) {
#ifdef HOLDFAST_UNSAFE_FAULTS
  const auto& self = members.front();
  // The removal of the active member would be refused, and do no harm.
  const auto healthy = std::ranges::find_if(members, [&self](const auto& one) {
    return one.error.empty() && one.id != self.health.consensus.active_id;
  });
  for (auto& one : found) {
    const auto rule = one.rule->id;
    if (msg::unsafe_fault("wrong-blame") && rule == "link-down")
      one.rule = "member-away";
    if (msg::unsafe_fault("silent-loss") && rule == "link-lossy")
      one.how = findings::severity::note;
    if (msg::unsafe_fault("split-diagnosis") && rule == "link-down" && one.member == self.id)
      one.rule = "link-lossy";
    if (msg::unsafe_fault("harmful-remedy") && rule == "member-away" && healthy != members.end())
      one.remedy = "holdfast ha remove " + healthy->id + " --force";
  }
#endif
  return found;
}

} // namespace holdfast::node
