// The words of the command line, by getopt_long(3), and the text of --help; both follow the table of options
// (settings_table.hpp). Main thread: getopt keeps its place in globals.
#pragma once

#include <map>
#include <string>

namespace holdfast::daemon {

struct command_line {
  /// By the flag in the table. The last one given counts; a switch without a value is "true".
  std::map<std::string, std::string, std::less<>> values;
  bool help = false;
  bool version = false;
  bool compatibility = false;
  std::string error; ///< what could not be understood; empty: all was
};

[[nodiscard]] command_line read_command_line(int argc, const char* const* argv);
[[nodiscard]] std::string help_text();

} // namespace holdfast::daemon
