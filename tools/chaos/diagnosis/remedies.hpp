// Which of the commands in a report's remedies an operator would run, who has nothing else to go by. Pure.
#pragma once

#include "tools/chaos/diagnosis/member_report.hpp"

namespace holdfast::chaos {

struct remedy_command {
  std::vector<std::string> words; ///< after `holdfast`
  unsigned stopped_member = 0; ///< it must run on the host of this member, with the daemon stopped; 0: none
  bool operator==(const remedy_command&) const = default;
};

/// Leaves out commands that need a value from the operator, and those whose condition the report does not support.
/// `members`: how many the cluster has.
[[nodiscard]] std::vector<remedy_command> advised_commands(const member_report& report, std::size_t members);

} // namespace holdfast::chaos
