// `machines render`: shows what a machine would get from a task, template, bootenv or stage, without creating a job.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_render_command(CLI::App& machines, context& c);

} // namespace holdfast::cli
