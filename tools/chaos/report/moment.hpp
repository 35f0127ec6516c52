// What was going on at one moment of a run. Pure.
#pragma once

#include "tools/chaos/workload/timeline.hpp"

namespace holdfast::chaos {

/// Lines for the active member, the faults and the members' findings.
[[nodiscard]] std::vector<std::string> describe_moment(const run_record& run, std::int64_t at);

/// "member-away of server-2"
[[nodiscard]] std::string to_text(const logged_finding& found);

} // namespace holdfast::chaos
