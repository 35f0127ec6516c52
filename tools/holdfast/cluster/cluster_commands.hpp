// `system` and `ha`: the commands that form, inspect and change a cluster or pair.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_system_commands(CLI::App& app, context& c);
/// `certs get|set` for the certificate that the API has at `path`.
void add_certificate_commands(CLI::App& group, const std::string& path, const std::string& meaning,
                              context& c);
void add_ha_commands(CLI::App& system, context& c);
void add_enrol_commands(CLI::App& ha, context& c);
void add_trust_commands(CLI::App& ha, context& c);
void add_stop_commands(CLI::App& ha, context& c);
/// `ha address`, `ha leave`, `ha dissolve`.
void add_change_commands(CLI::App& ha, context& c);

} // namespace holdfast::cli
