// Whether a node of a synchronous pair may be stopped or destroyed, as its active node judges it. Pure.
#pragma once

#include "messages/standby.hpp"

namespace holdfast::api {

struct active_node_facts {
  std::string id{}; ///< ConsensusID
  std::string name{};
  bool accepts_writes = false;
  bool has_files = false; ///< all of them, in a file root that works
  bool strict = false;    ///< --ha-sync strict
};

/// Empty: the node with the ConsensusID `id` may go.
[[nodiscard]] std::vector<std::string> reasons_in_pair(const active_node_facts& active,
                                                       const std::vector<msg::stream_row>& streams,
                                                       const std::string& id, bool destroy);

} // namespace holdfast::api
