// The commands that report how a cluster is doing.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_actor_commands(CLI::App& app, context& c);
/// status, console, journal and trace.
void add_console_commands(CLI::App& app, context& c);
void add_doctor_command(CLI::App& ha, context& c);
/// system/standby of a passive that waits for its first copy: it has no users, and tells everybody why it waits. Null for
/// any other server.
[[nodiscard]] document waiting_standby(context& c);
/// What `ha doctor` prints: {"Findings", "Members"}.
[[nodiscard]] document doctor_report(context& c);

} // namespace holdfast::cli
