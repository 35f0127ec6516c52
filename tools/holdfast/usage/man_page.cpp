// holdfast(1). Commands, arguments and options come from the command tree; only the other sections are written here.
#include "tools/holdfast/usage/usage.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli {

namespace {

constexpr const char* man_head = R"(.TH HOLDFAST 1 "" "Holdfast" "User commands"
.nh
.ad l
.SH NAME
holdfast \- client for Holdfast clusters and other servers with the Digital Rebar API
.SH SYNOPSIS
.B holdfast
.RI [ options ]
.I command
.RI [ arguments ]
.SH DESCRIPTION
Start with
.BR "holdfast status" ,
which shows the members and what needs attention.
Most other commands print JSON; for people, give
.BR "\-F summary" .
.PP
An argument that is an object may be JSON, YAML, the name of a file, or
.B \-
for standard input.
.PP
The certificate that a server presents first is pinned, with those of its cluster's members.
Another one is refused before anything is sent.
A member that cannot be reached is replaced by the next one, except by commands about one node.
.PP
The manual is installed with the daemon, in
.IR /usr/share/doc/holdfastd .
)";

constexpr const char* man_tail = R"(.SH ENVIRONMENT
Lines KEY=VALUE in
.I ~/.drpclirc
override the environment, and options override both.
.TP
.BR RS_ENDPOINT ", " RS_ENDPOINTS
the server's URL, or several separated by spaces, of which the first that accepts the login is used
.TP
.BR RS_KEY ", " RS_USERNAME ", " RS_PASSWORD ", " RS_TOKEN
the credentials; RS_KEY is USER:PASSWORD
.TP
.BR RS_FINGERPRINT ", " RS_CA ", " RS_INSECURE ", " RS_URL_PROXY
as the options of the same names
.TP
.BR RS_FORMAT ", " RS_PRINT_FIELDS ", " RS_NO_HEADER ", " RS_NO_COLOR ", " RS_TRUNCATE_LENGTH
as the options of the same names, except that only the option \-F json makes commands that print text print JSON
.TP
.BR RS_STRICT_TEMPLATES ", " RS_NULL ", " RS_ALLOW_OPEN_FILES
as the options of the same names
.TP
.B RS_VALUES
yaml or json, as \-\-as\-yaml and \-\-as\-json
.TP
.B RS_OBJECT_ERRORS_ARE_FATAL
as \-\-exit\-early
.TP
.B RS_BASE_ROOT
the data directory of the member on this host
.TP
.B RS_TOKEN_CACHE
the directory for cached tokens and pinned certificates, instead of ~/.cache/holdfast
.TP
.BR NO_COLOR ", " COLUMNS ", " LINES
apply to the console
.SH EXIT STATUS
0 on success, and 1 on any error; the reason is on standard error.
.TP
.B status
0 if the cluster is healthy, 1 if something needs attention, 2 if writes are unavailable or no member responds
.TP
.B apply
2 if the outcome of a write is unknown; with \-\-exit\-code, 3 if anything is changed or would be
.TP
.B lock
the status of its command, 69 if the lock was lost, or 75 if it was not free in time
.SH SEE ALSO
.BR holdfastd (8),
.BR holdfast\-chaos (1)
)";

/// One line of text, which roff does not take for a request and whose options and quotes can be copied.
std::string roff_line(const std::string& text) {
  std::string out = "\\&";
  for (const char one : text) {
    switch (one) {
    case '\\':
      out += "\\e";
      break;
    case '-':
      out += "\\-";
      break;
    case '\'':
      out += "\\(aq";
      break;
    case '`':
      out += "\\(ga";
      break;
    case '^':
      out += "\\(ha";
      break;
    default:
      out += one;
    }
  }
  return out + "\n";
}

std::string roff_verbatim(const std::vector<std::string>& lines, const std::string& prefix) {
  std::string out;
  for (const auto& line : lines)
    out += roff_line(prefix + line);
  return out.empty() ? out : ".PP\n.nf\n" + out + ".fi\n";
}

std::string option_heading(const CLI::Option& option) {
  if (option.get_positional())
    return CLI::detail::to_lower(option.get_name());
  auto names = CLI::detail::find_and_replace(option.get_name(false, true), ",", ", ");
  if (option.get_items_expected_max() == 0)
    return CLI::detail::find_and_replace(names, "{false}", "");
  const auto type = option.get_type_name();
  return names + " " + (type.empty() ? "TEXT" : type.substr(0, type.find(':')));
}

std::string roff_options(const CLI::App& command) {
  std::string out;
  for (const auto* option : command.get_options()) {
    auto text = option->get_description();
    if (text.empty() || (option == command.get_help_ptr() && command.get_parent() != nullptr))
      continue;
    if (const auto type = option->get_type_name(); type.ends_with('}') && type.contains(":{"))
      text += fmt::format("; one of {}", fmt::join(split_words(type.substr(type.find('{')), "{,}"), ", "));
    if (const auto usual = option->get_default_str(); !usual.empty() && option->get_items_expected_max() > 0)
      text += "; default: " + usual;
    if (!option->get_envname().empty())
      text += " (" + option->get_envname() + ")";
    out += ".TP\n.B " + roff_line(option_heading(*option)) + roff_line(text);
  }
  return out;
}

/// One entry for all commands that differ only in their group, such as `list` of each kind of object.
struct man_entry {
  const CLI::App* command;
  std::string identity;
  std::vector<std::string> others{};
};

std::string identity_of(const CLI::App& command) {
  const auto words = words_of_command(command);
  const auto blank = std::min(words.find(' '), words.size());
  auto out = blank < words.size() && is_object_kind(words.substr(0, blank))
                 ? words.substr(blank)
                 : command.get_name() + command.get_description();
  for (const auto* option : command.get_options()) {
    if (option->get_name() != "id")
      out += option->get_name() + option->get_description();
  }
  return out;
}

void collect_entries(const CLI::App& command, std::vector<man_entry>& entries) {
  const auto words = words_of_command(command);
  const auto below = command.get_subcommands({});
  if (below.empty() || command.get_require_subcommand_min() == 0 || words == "system ha") {
    auto identity = identity_of(command);
    if (const auto same = std::ranges::find(entries, identity, &man_entry::identity); same != entries.end())
      same->others.push_back(words);
    else
      entries.push_back({&command, std::move(identity)});
  }
  if (words == "system ha") // its description refers to `ha`
    return;
  for (const auto* one : below)
    collect_entries(*one, entries);
}

std::string roff_entry(const man_entry& entry) {
  const auto& command = *entry.command;
  auto out = ".SS " + roff_line(synopsis_of(command)) + roff_line(command.get_description());
  out += roff_options(command) + roff_verbatim(split_words(command.get_footer(), "\n"), "");
  if (!command.get_aliases().empty())
    out += ".PP\n" + roff_line(fmt::format("Other names: {}", fmt::join(command.get_aliases(), ", ")));
  if (!entry.others.empty())
    out += ".PP\n" + roff_line(fmt::format("Likewise: {}", fmt::join(entry.others, ", ")));
  if (command.get_subcommands({}).empty())
    out += roff_verbatim(examples_of(command), "$ holdfast ");
  return out;
}

} // namespace

std::string man_page(const CLI::App& app) {
  // Machines have nearly every verb, so they stand for the other kinds of objects.
  auto groups = app.get_subcommands({});
  std::ranges::stable_sort(groups, {}, [](const CLI::App* group) {
    const auto& name = group->get_name();
    return std::tuple(is_object_kind(name), name != "machines" && name != "system", name);
  });
  std::vector<man_entry> entries;
  for (const auto* group : groups)
    collect_entries(*group, entries);
  std::ranges::stable_sort(entries, {}, [](const man_entry& entry) {
    return split_words(words_of_command(*entry.command), " ").front();
  });
  auto out = man_head + (".SH OPTIONS\nThese may stand before or after any command.\n" + roff_options(app));
  out += ".SH COMMANDS\n";
  for (const auto& entry : entries)
    out += roff_entry(entry);
  return out + man_tail;
}

} // namespace holdfast::cli
