// The records that make a store that of a cluster: written by the first member, and once more by the one that
// goes on alone after a majority was lost. Pure.
#pragma once

#include "store/cluster_records.hpp"
#include "store/transaction.hpp"

#include <string>

namespace holdfast::cluster {

/// See global_record.
struct cluster_origin {
  bool awaits_peers = false;
  std::string recovered_from{};
};

/// `state`: what the member runs with from then on; its roots and token become the cluster's. A new cluster
/// begins with the newest format: its version_gate must stand in the log before this.
[[nodiscard]] msg::transaction founding_transaction(const msg::ha_state& state, const std::string& cluster_id,
                                                    const std::string& hostname,
                                                    const msg::member_record& own, const cluster_origin& origin = {});

} // namespace holdfast::cluster
