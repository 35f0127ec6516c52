// Answers "why is this waiting?" by following waits across actors and members. Pure.
#pragma once

#include "actors/protocol/inspection/report.hpp"
#include "messages/console.hpp"

#include <map>

namespace holdfast::protocol {

struct member_reports {
  std::string name;
  std::vector<actor_report> actors{}; ///< empty: the member did not report
  bool lacks_command = false;         ///< its release does not know `why`
};
using cluster_reports = std::map<std::string, member_reports>; ///< by ConsensusID

/// One chain for each request, task and actor that is held up, unless it is part of another chain, and one for each user
/// with a high request rate. The longest chains come first. The findings about links precede them, and explain the waits
/// that end at a member with such a link.
[[nodiscard]] std::vector<wait_chain> explain_waits(const cluster_reports& cluster,
                                                    const std::vector<msg::finding_change>& findings = {});

/// Without what explain_waits() does not need.
[[nodiscard]] actor_report only_waits(actor_report report);

} // namespace holdfast::protocol
