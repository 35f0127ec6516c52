// Commands that form a cluster, or change its addresses and priorities.
#pragma once

#include "messages/setup_calls.hpp"
#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// `ha init`, `join-token`, `priority`, `failback` and `renumber`.
void add_setup_commands(CLI::App& ha, context& c);
void add_renumber_command(CLI::App& ha, context& c);
void add_node_options(CLI::App& command, msg::node_options& into);
/// `by_introduction` handles the form with a saved introduction and pairs of key and value.
void add_join_command(CLI::App& ha, context& c,
                      std::function<void(const document&, const std::vector<std::string>&)> by_introduction);

} // namespace holdfast::cli
