// The person in front of the terminal, if there is one, and passwords that must not stand on the command
// line, where every local user can read them.
#pragma once

#include <functional>
#include <iosfwd>
#include <string>

namespace holdfast::cli {

struct person {
  /// A line that is no part of the command's output.
  std::function<void(const std::string& line)> tell = [](const std::string&) {};
  /// Shows a line in the place of the one shown before; an empty one takes it away. Null: standard error is no
  /// terminal.
  std::function<void(const std::string& line)> show;
  /// Asks for a password, typed without echo. `twice`: a new one, compared with its repetition. Throws
  /// failure. Null: nobody is there to be asked.
  std::function<std::string(const std::string& prompt, bool twice)> ask;
};

/// Tells on `err`, shows there when it is a terminal, and asks when standard input is one too.
[[nodiscard]] person at_terminal(std::ostream& err);

/// The password behind an argument: `-` is the first line of standard input that is no comment, an empty one
/// is asked for, anything else is the password. Throws failure when there is nobody to ask.
[[nodiscard]] std::string password_from(const std::string& argument, const person& who,
                                        const std::string& prompt, bool is_new = false);

} // namespace holdfast::cli
