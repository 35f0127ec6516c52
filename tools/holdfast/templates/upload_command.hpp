// `holdfast templates upload`: stores a local file as a template.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_template_upload_command(CLI::App& templates, context& c);

} // namespace holdfast::cli
