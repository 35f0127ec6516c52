// What successive runs of the cluster actor know of this node's life cycle.
#pragma once

#include "nodefiles/life_files.hpp"
#include "nodefiles/life_state.hpp"

#include <atomic>
#include <string>

namespace holdfast::cluster {

struct life_memory {
  std::atomic<life_state> state{life_state::fresh}; ///< any thread may read it; the rest is loop thread only
  bool loaded = false;
  removal_level removal = removal_level::none;
  std::string removed_id; ///< the membership ID to which `removal` applies
  bool restored = false;
  bool holds_data = false;
};

} // namespace holdfast::cluster
