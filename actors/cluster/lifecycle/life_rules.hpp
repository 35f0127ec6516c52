// How the life cycle state changes the response to a cluster command. Pure.
#pragma once

#include "messages/cluster_calls.hpp"
#include "nodefiles/life_state.hpp"

#include <string>
#include <string_view>

namespace holdfast::cluster {

/// Whether a removed node runs the call. Those of other nodes always run, because they check membership themselves.
[[nodiscard]] bool runs_when_removed(const msg::cluster_call& call);
[[nodiscard]] std::string removed_refusal(const std::string& node, const std::string& cluster_name);

/// What to add when the call of that name fails on a node that knows no leader. Empty: nothing.
[[nodiscard]] std::string advice_without_leader(life_state state, std::string_view call);

} // namespace holdfast::cluster
