// `holdfast agent` and `holdfast machines reinstall`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_agent_command(CLI::App& app, context& c);
void add_reinstall_command(CLI::App& machines, context& c);

} // namespace holdfast::cli
