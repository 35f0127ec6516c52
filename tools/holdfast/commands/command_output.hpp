// Makes `-F json` hold for every command, including one that knows nothing of formats: what it writes to
// context::out is collected, and printed as {"Ok", "Messages"} when it ends.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

/// Call it after the arguments are parsed, before the command runs.
void begin_output(context& c, const CLI::App& root);
/// Warns if -F names a format that the command has not followed and that is not among `followed`. It runs after every
/// command; one that may run for long calls it first. JSON holds for all commands, and their own text is their summary.
void warn_of_ignored_format(context& c, std::initializer_list<std::string_view> followed = {"text"});
/// `error` is empty unless the command failed.
void end_output(context& c, const std::string& error);

/// An error of the API in the terms of the command's own options.
[[nodiscard]] std::string error_for_command(const std::string& command, std::string error);

/// For a command that never ends: each flush prints the lines so far, as one {"Message"} a line.
class json_message_lines final : public std::stringbuf {
public:
  explicit json_message_lines(std::ostream& out) : out_(out) {}

private:
  int sync() override;
  std::ostream& out_;
};

} // namespace holdfast::cli
