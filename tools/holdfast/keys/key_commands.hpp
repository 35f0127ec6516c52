// `kv`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_key_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
