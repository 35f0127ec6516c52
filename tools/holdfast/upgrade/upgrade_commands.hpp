// The commands that take members out of service one at a time.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// `ha upgrade`, `ha restart`, `ha drain`.
void add_upgrade_commands(CLI::App& ha, context& c);
/// `start` and `status` below `system upgrade`, as drpcli has them.
void add_upgrade_steps(CLI::App& upgrade, context& c);

} // namespace holdfast::cli
