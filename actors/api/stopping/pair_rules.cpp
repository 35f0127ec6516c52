#include "actors/api/stopping/pair_rules.hpp"

#include <algorithm>

namespace holdfast::api {

std::vector<std::string> reasons_in_pair(const active_node_facts& active,
                                         const std::vector<msg::stream_row>& streams, const std::string& id,
                                         bool destroy) {
  if (id == active.id)
    return {"It is the active node of a pair, which does not fail over by itself: switch over to a standby "
            "first"};
  bool in_sync = false;
  bool other_in_sync = false;
  for (const auto& row : streams) {
    if (row.purpose == msg::stream_purpose::backup || row.state != msg::sync_state::in_sync)
      continue;
    in_sync = in_sync || row.node == id;
    other_in_sync = other_in_sync || (row.node != id && row.purpose == msg::stream_purpose::standby);
  }
  std::vector<std::string> out;
  if (active.strict && !other_in_sync)
    out.push_back("Writes would stop, because " + active.name +
                  " runs with --ha-sync strict and has no other standby in sync");
  else if (!active.accepts_writes)
    out.push_back("The active node " + active.name + " does not accept writes");
  if (!active.has_files)
    out.push_back("The active node " + active.name + " does not hold all files");
  if (destroy && !in_sync)
    out.push_back("It is not in sync, so it may hold writes that " + active.name + " lacks");
  return out;
}

} // namespace holdfast::api
