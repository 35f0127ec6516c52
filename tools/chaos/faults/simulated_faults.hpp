// Faults of a host that the simulation imitates, where a real run needs strace or a preloaded clock.
#pragma once

#include "tools/chaos/scenario/scenario.hpp"
#include "tools/chaos/simulation/world.hpp"

namespace holdfast::chaos {

/// Returns false if the action is none of these.
[[nodiscard]] inline bool act_on_simulated_host(const action& what, simulation::host_faults& host) {
  const auto time = what.time.count() * simulation::millisecond;
  switch (what.what) {
  case action_kind::clock:
    host.clock_offset = time;
    return true;
  case action_kind::stall:
    host.stall = time;
    return true;
  case action_kind::slow_disk:
    host.sync_delay = time;
    return true;
  case action_kind::fail_disk:
    host.syncs_fail = true;
    return true;
  case action_kind::mend_disk:
    host.sync_delay = 0;
    host.syncs_fail = false;
    return true;
  default:
    return false;
  }
}

} // namespace holdfast::chaos
