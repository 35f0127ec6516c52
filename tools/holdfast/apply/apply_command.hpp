// holdfast apply, and the options that let other commands be repeated.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_apply_command(CLI::App& app, context& c);

/// Whether the server says that `path` does not exist. Throws failure if no server responds.
[[nodiscard]] bool is_absent(context& c, const std::string& path);

/// For --if-exists and --if-missing: with `lenient`, it is no error if `is_done` already holds, or if `change` fails because
/// another client was faster. Returns whether `change` succeeded.
bool change_unless_done(bool lenient, const std::function<bool()>& is_done,
                        const std::function<void()>& change);

} // namespace holdfast::cli
