// `services`, `run` and `lock`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_lock_command(CLI::App& app, context& c, const std::vector<std::string>& arguments);
/// services and run.
void add_service_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
