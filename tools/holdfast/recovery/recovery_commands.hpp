// The commands for backups, and for a node that has lost its state or its quorum.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_repair_command(CLI::App& ha, context& c);
void add_recover_command(CLI::App& ha, context& c);
void add_diverged_command(CLI::App& ha, context& c);
void add_local_commands(CLI::App& app, context& c);
/// backup and restore.
void add_backup_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
