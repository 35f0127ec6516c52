// What etcd's key-value requests do to a keyspace. It shares no code with the server. Pure.
#pragma once

#include "tools/chaos/client/etcd_history.hpp"

#include <map>

namespace holdfast::chaos {

using etcd_state = std::map<std::string, etcd_key>;

struct etcd_effect {
  std::vector<etcd_result> results;
  etcd_keys changes; ///< as a watcher must receive them
};

/// Its changes, if it makes any, get `revision`.
[[nodiscard]] etcd_effect effect_of(const etcd_request& request, const etcd_state& before,
                                    std::int64_t revision);
void apply_changes(const etcd_keys& changes, etcd_state& state);
/// Whether the response reports a change, so that the operation must have a revision of its own.
[[nodiscard]] bool reports_change(const etcd_operation& op);

// For reports.
[[nodiscard]] std::string describe(const etcd_keys& keys);
[[nodiscard]] std::string describe(const std::vector<etcd_result>& results);
[[nodiscard]] std::string describe(const etcd_call& call);
[[nodiscard]] std::string describe(const etcd_operation& op);
[[nodiscard]] std::string describe(const lease_operation& op);
[[nodiscard]] std::string describe(const watch_stream& stream);

} // namespace holdfast::chaos
