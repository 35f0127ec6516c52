// `files` and `isos`.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

inline constexpr const char* files_status_path = "system/consensus/files";

/// `verify` and `adopt`.
void add_file_orders(CLI::App& group, const std::string& prefix, context& c);
/// Call it after add_object_commands.
void add_file_commands(CLI::App& app, context& c);

} // namespace holdfast::cli
