// The error for a word of the command line that no command accepts. Pure.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

#include <string>
#include <vector>

namespace holdfast::cli {

/// Names `word`, the closest commands or options if any is close, and the help page to read. `app` has
/// parsed `arguments` and left `word` over.
[[nodiscard]] std::string unknown_word_error(const CLI::App& app, const std::vector<std::string>& arguments,
                                             const std::string& word);

/// For arguments that are missing or invalid.
[[nodiscard]] std::string usage_error(const CLI::App& app, const CLI::ParseError& error);

} // namespace holdfast::cli
