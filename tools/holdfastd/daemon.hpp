// One run of the daemon, from settings to exit code.
#pragma once

#include "actors/vip/guard/guard_keeper.hpp"
#include "tools/holdfastd/settings.hpp"

#include <string>
#include <vector>

namespace holdfast::daemon {

/// HUP, USR1 and USR2 do nothing until the daemon answers them. Main thread, before any other.
void ignore_signals_until_served();

/// Takes the base root, starts everything, serves until SIGTERM or SIGINT, ends everything. Returns the exit
/// code (util/fatal.hpp). Main thread; the log must be set up. `warnings` are logged first.
/// `guard` was forked before; this process gives its own rights up here.
[[nodiscard]] int run_daemon(const settings& settings, const std::vector<std::string>& warnings,
                             vip::guard_handle guard);

} // namespace holdfast::daemon
