// `support`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// Runs another command line of this program without an environment, and returns its exit code. All output goes to `out`.
using command_runner = std::function<int(const std::vector<std::string>& arguments, std::ostream& out)>;

void add_support_command(CLI::App& app, context& c, const command_runner& run);

} // namespace holdfast::cli
