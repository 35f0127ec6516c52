// Faults of the processes that guard a member's virtual address. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

#include <string>

namespace holdfast::chaos {

/// Does kill_guard, pause_guard, kill_keeper or pause_keeper, and returns when the fault is in force: an
/// empty string, or why it failed.
[[nodiscard]] asio::awaitable<std::string> act_on_guard(action_kind what, member& one, milliseconds patience);

} // namespace holdfast::chaos
