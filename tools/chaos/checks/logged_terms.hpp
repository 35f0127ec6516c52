// Collects the leaders' terms of a run from the members' logs.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/timeline.hpp"

namespace holdfast::chaos {

/// Fills `record.terms`. `first_active` is the member that was active when the load began. The offset between the members' wall
/// clock and the run's steady one is taken now, so the times are wrong where a scenario has moved a clock.
void read_terms(cluster& from, unsigned first_active, run_record& record);

} // namespace holdfast::chaos
