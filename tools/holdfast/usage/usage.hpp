// Global flags, help pages, the man page and shell completion.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// The group of options that only `help --all` and the man page show.
inline constexpr const char* rare_options = "Less common options";

void add_global_flags(CLI::App& app, context& c);
/// Call it before any command is added: each takes the form of its page from its parent.
void arrange_help(CLI::App& app);
void add_help_commands(CLI::App& app, context& c);
void add_completion_command(CLI::App& app, context& c);

/// holdfast(1), in roff.
[[nodiscard]] std::string man_page(const CLI::App& app);

/// The words that lead to a command, without the program's name.
[[nodiscard]] std::string words_of_command(const CLI::App& command);
/// The command with its arguments, such as `holdfast machines get ID param NAME`.
[[nodiscard]] std::string synopsis_of(const CLI::App& command);
/// Command lines without the program's name. Those of a group include those of its commands.
[[nodiscard]] std::vector<std::string> examples_of(const CLI::App& command);
[[nodiscard]] bool is_object_kind(const std::string& word);

} // namespace holdfast::cli
