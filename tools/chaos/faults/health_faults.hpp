// Faults of a member that its peers' links do not show: of its API's port and interface, and of the operator's health check.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

/// hold-queue, block-api, unplug-api, fail-check or mend-check. Throws std::runtime_error.
void act_on_health(action_kind what, cluster& on, const member& one);

} // namespace holdfast::chaos
