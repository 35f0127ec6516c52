// `contents`: content packs on the server and as files.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_content_commands(CLI::App& app, context& c);
/// The verbs of `contents` that turn packs into files and back.
void add_pack_commands(CLI::App& contents, context& c);

} // namespace holdfast::cli
