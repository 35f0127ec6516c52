#include "tools/holdfastd/command_line.hpp"

#include "tools/holdfastd/foreign_options.hpp"
#include "tools/holdfastd/settings_table.hpp"

#include <getopt.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace holdfast::daemon {

namespace {

constexpr std::size_t names_width = 34;

/// The options in the form that getopt wants, and the row each belongs to; null: it is no setting.
struct long_options {
  std::vector<option> options;
  std::vector<const option_row*> rows;

  void add(const char* name, int argument, int code, const option_row* row) {
    options.push_back({name, argument, nullptr, code});
    rows.push_back(row);
  }
};

long_options known_options() {
  constexpr std::size_t dashes = 2;
  long_options out;
  out.add("help", no_argument, 'h', nullptr);
  out.add("version", no_argument, 'v', nullptr);
  out.add("compatibility", no_argument, 'c', nullptr);
  for (const auto& foreign : foreign_options)
    out.add(foreign.flag + dashes, foreign.takes_value ? required_argument : optional_argument, 'f', nullptr);
  for (const auto& row : option_table()) {
    const int argument = row.what == option_row::kind::flag ? optional_argument : required_argument;
    for (const char* name : {row.flag, row.alias})
      if (*name != '\0')
        out.add(name + dashes, argument, 0, &row);
  }
  out.options.push_back({});
  return out;
}

/// getopt takes the beginning of a name for the whole. A later version may have two that begin so.
bool is_whole(std::string_view word, const char* name) {
  return word.substr(0, word.find('=')) == "--" + std::string(name);
}

void append_line(std::string& out, std::string names, const std::string& text) {
  names.insert(0, "  ");
  names.resize(std::max(names.size() + 1, names_width), ' ');
  out += names + text + "\n";
}

} // namespace

command_line read_command_line(int argc, const char* const* argv) {
  const auto known = known_options();
  command_line out;
  optind = 0; // begins anew
  opterr = 0;
  for (int at = 0; out.error.empty();) {
    const std::string word = std::max(optind, 1) < argc ? argv[std::max(optind, 1)] : "";
    // "+": a word that is no option ends the options. ":": a missing value is told from an unknown name.
    const int code = getopt_long(argc, const_cast<char* const*>(argv), "+:h", known.options.data(), &at);
    if (code == -1)
      break;
    if (code == ':')
      out.error = word + " needs a value";
    else if (code == '?' ||
             (word != "-h" && !is_whole(word, known.options[static_cast<std::size_t>(at)].name)))
      out.error = word.substr(0, word.find('=')) + " is not an option";
    else if (code == 'h')
      out.help = true;
    else if (code == 'v')
      out.version = true;
    else if (code == 'c')
      out.compatibility = true;
    else if (code == 'f')
      out.values[word.substr(0, word.find('='))] = "";
    else
      out.values[known.rows[static_cast<std::size_t>(at)]->flag] = optarg == nullptr ? "true" : optarg;
  }
  if (out.error.empty() && optind < argc)
    out.error = std::string("'") + argv[optind] + "' is not an option";
  return out;
}

std::string help_text() {
  std::string out =
      "High-availability server: a replicated object and file store with an API and a virtual IP.\n"
      "Every option can also be set in the environment; the command line takes precedence. A valid\n"
      "ha-state.json in the base root overrides both for the high-availability settings.\n"
      "Usage: holdfastd [OPTIONS]\n\n"
      "Options:\n";
  append_line(out, "-h,--help", "print this text and exit");
  append_line(out, "--version", "print the version and exit");
  append_line(out, "--compatibility",
              "print the version, the format of the log and the protocols as JSON, and exit");
  std::string_view group;
  for (const auto& row : option_table()) {
    if (row.group != group)
      out += "\n" + std::string(group = row.group) + ":\n";
    std::string names = row.flag;
    if (*row.alias != '\0')
      names += std::string(",") + row.alias;
    if (row.what != option_row::kind::flag)
      names += std::string(" ") + row.value_name;
    std::string text = row.help;
    if (*row.default_text != '\0')
      text += std::string(" [default: ") + row.default_text + "]";
    append_line(out, std::move(names), text + " (" + row.environment + ")");
  }
  return out;
}

} // namespace holdfast::daemon
