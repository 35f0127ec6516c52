// `files` and `isos`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// Call it after add_object_commands.
void add_file_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
