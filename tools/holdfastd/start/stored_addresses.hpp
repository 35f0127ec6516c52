// The address options as `ha init`, `ha join` and `ha renumber` have overridden them, so that nobody has to edit the options.
#pragma once

#include "nodefiles/host_facts.hpp"
#include "store/ha_state.hpp"
#include "tools/holdfastd/settings.hpp"

namespace holdfast::daemon {

struct listen_addresses {
  std::string api; ///< empty: every address, as for `metrics`
  std::string metrics;
  std::string advertised; ///< empty: not configured
};

/// Pure.
[[nodiscard]] listen_addresses addresses_for(const settings& options, const msg::ha_state& state);
/// The state that the next start would run with; empty if there is none. Blocks, and writes nothing.
[[nodiscard]] msg::ha_state state_at_start(const settings& options);
/// Stores that state's addresses. Needs the instance lock. An empty string, or what failed.
[[nodiscard]] std::string save_start_addresses(const settings& options);

} // namespace holdfast::daemon
