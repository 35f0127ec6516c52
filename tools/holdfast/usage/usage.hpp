// Global flags, help pages and shell completion.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_global_flags(CLI::App& app, context& c);
/// Call it before any command is added: each takes the form of its page from its parent.
void arrange_help(CLI::App& app);
void add_completion_command(CLI::App& app, context& c);

} // namespace holdfast::cli
