// ha reset: makes a stopped node fresh, whatever its state.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_reset_command(CLI::App& ha, context& c);

} // namespace holdfast::cli
