// What the daemon reports about itself, derived once from its options and its data directory.
#pragma once

#include "store/shared_settings.hpp"
#include "tools/holdfastd/prepare.hpp"

namespace holdfast::daemon {

/// Sets `out.node_id` and `out.drained_until`. `first_start`: this start created ha-state.json. Blocking.
[[nodiscard]] std::optional<msg::fatal_report> load_node_facts(const settings& options, bool first_start,
                                                               prepared& out);
/// What people call this node.
[[nodiscard]] std::string node_name(const settings& options, const cluster::host_facts& host);
/// The options whose effect follows the active role. The API port and the timings are reported elsewhere.
[[nodiscard]] msg::shared_settings shared_settings_of(const settings& options, const prepared& with);

} // namespace holdfast::daemon
