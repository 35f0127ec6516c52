// raft/node-id: the id of a node that has no --drp-id. MAC addresses alone repeat, as among VMs of one image.
#pragma once

#include "nodefiles/host_facts.hpp"
#include "nodefiles/state_file.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

struct node_id_inputs {
  std::string consensus_id;
  bool first_start = false;
  bool joined = false; ///< a cluster or pair knows this node by its id
  /// Entitlements list servers by id, so the id must survive a reinstallation.
  bool licensed = false;
};

/// The lowest MAC address and a suffix. It is derived again at each start until the node has joined, so that clones of a data
/// directory differ. A data directory of a release before 0.4.0 has no such file, and keeps the lowest MAC address. Blocking.
[[nodiscard]] msg::result<std::string> default_node_id(wal::file_system& files, const std::string& base_root,
                                                       const host_facts& host, const node_id_inputs& node);

} // namespace holdfast::cluster
