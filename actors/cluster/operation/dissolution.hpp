// What makes the last member of a cluster a node that stands alone. One transaction takes the cluster out of the store, and leaves
//
//   _cluster  dissolved  {ConsensusID, Roots}   the cluster's last roots, without their keys
//
// by which that node, also after a crash, knows that its ha-state.json is to follow. The mark counts only while the store has no
// `global`. Pure; any thread.
// Requirements: C-18.
#pragma once

#include "store/ha_state.hpp"
#include "store/object_view.hpp"

#include <string>
#include <vector>

namespace holdfast::cluster {

/// Deletes the cluster's records, roots, token and certificate. Without roots the other secrets are stored in the clear again, as on
/// any node that stands alone. It ends in a conflict when one of the records is not as in `view` any more.
[[nodiscard]] msg::transaction dissolving_transaction(const msg::object_view& view,
                                                      const std::string& consensus_id);

[[nodiscard]] bool is_dissolved(const msg::object_view& view, const std::string& consensus_id);

/// A cluster that is founded on this log later numbers its roots after these: whoever replays the log takes the highest ones.
[[nodiscard]] std::vector<msg::trust_root> dissolved_roots(const msg::object_view& view);

/// Keeps the node's identity, and nothing of the cluster.
[[nodiscard]] msg::ha_state state_alone(const msg::ha_state& member);

} // namespace holdfast::cluster
