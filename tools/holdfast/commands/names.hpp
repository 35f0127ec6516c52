// Names in place of UUIDs, in arguments and in summaries.
#pragma once

#include "tools/client/summary.hpp"
#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// A machine's name, UUID or Index:value as a segment of an API path.
[[nodiscard]] std::string machine_key(const std::string& word);
/// Applies machine_key() to the argument `id` of every command at or below `command`.
void accept_machine_names(CLI::App& command);
/// Asks the server if `word` is a name. Throws failure if there is no such machine.
[[nodiscard]] std::string machine_uuid(context& c, const std::string& word);
/// filters(), in which the Machine of jobs may be given by name.
[[nodiscard]] query filters_of_kind(context& c, const std::string& prefix,
                                    const std::vector<std::string>& words);

/// Keeps the names of session::members(), for a command after which the server may not know or report them.
void remember_member_names(context& c, const value& peers);
/// Asks the server on demand. A UUID stays if that fails, because the command itself has succeeded.
[[nodiscard]] name_lookup names_for_summary(context& c);

} // namespace holdfast::cli
