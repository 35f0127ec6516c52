// holdfast etcd status and holdfast etcd import.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_etcd_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
