#include "tools/holdfast/usage/suggestion.hpp"

#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/usage/usage.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

namespace holdfast::cli {

namespace {

/// Insertions, deletions, replacements and swaps of neighbours that turn one into the other, ignoring case.
std::size_t typing_distance(const std::string& a, const std::string& b) {
  const auto same = [&](std::size_t i, std::size_t j) {
    return std::tolower(static_cast<unsigned char>(a[i - 1])) ==
           std::tolower(static_cast<unsigned char>(b[j - 1]));
  };
  std::vector<std::vector<std::size_t>> cost(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      cost[i][j] =
          std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + (same(i, j) ? 0U : 1U)});
      if (i > 1 && j > 1 && same(i, j - 1) && same(i - 1, j))
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost[a.size()][b.size()];
}

std::set<std::string> closest_names(const std::string& word, const std::vector<std::string>& names) {
  constexpr std::size_t short_word = 4; // two edits turn it into almost any other
  std::size_t best = word.size() <= short_word ? 1 : 2;
  std::set<std::string> out;
  for (const auto& name : names) {
    if (name == word || word.size() > name.size() + best)
      continue;
    const auto distance = typing_distance(word, name);
    if (distance < best)
      out.clear();
    if (distance <= best) {
      best = distance;
      out.insert(name);
    }
  }
  return out;
}

std::vector<std::string> subcommand_names(const CLI::App& command) {
  std::vector<std::string> out;
  for (const auto* one : command.get_subcommands({}))
    out.push_back(one->get_name());
  return out;
}

/// Commands of that name one level further down, such as `ha drain` for `drain`. None for a verb that many groups have.
std::set<std::string> nested_commands(const CLI::App& command, const std::string& word) {
  constexpr std::size_t most_suggested = 3;
  std::set<std::string> out;
  for (const auto* group : command.get_subcommands({})) {
    if (std::ranges::count(subcommand_names(*group), word) != 0)
      out.insert(group->get_name() + " " + word);
  }
  return out.size() <= most_suggested ? out : std::set<std::string>{};
}

/// Verbs that mean the same in other programs. A group is offered those of a row that it has.
constexpr const char* synonymous_verbs[] = {"show get describe view cat",
                                            "list ls",
                                            "destroy delete del rm remove",
                                            "create add new put",
                                            "update edit put set",
                                            "transfer switchover failover",
                                            "watch follow tail"};

/// What people type for these commands, at the top or after `ha`.
constexpr std::pair<const char*, const char*> other_names[] = {
    {"holdfast status", "status health cluster endpoint"},
    {"holdfast ha peers", "members member nodes list ls"},
    {"holdfast ha transfer", "switchover failover"},
    {"holdfast journal", "journal history"},
    {"holdfast backup run", "snapshot"},
    {"holdfast console", "console top"}};

std::set<std::string> commands_meant(const CLI::App& command, const std::string& word) {
  const auto names = subcommand_names(command);
  const auto has = [](const std::vector<std::string>& all, const std::string& one) {
    return std::ranges::count(all, one) > 0;
  };
  for (const auto* row : synonymous_verbs) {
    const auto verbs = split_words(row, " ");
    if (const auto found = std::ranges::find_first_of(verbs, names); has(verbs, word) && found != verbs.end())
      return {*found};
  }
  for (const auto& [meant, words] : other_names) {
    if ((command.get_parent() == nullptr || command.get_name() == "ha") && has(split_words(words, " "), word))
      return {meant};
  }
  if (command.get_name() == "actors" && has({"list", "ls", "status"}, word))
    return {"holdfast actors"};
  auto out = closest_names(word, names);
  out.merge(nested_commands(command, word));
  return out;
}

/// A command also accepts the options of those above it.
std::vector<std::string> long_option_names(const CLI::App* command) {
  std::vector<std::string> out;
  for (; command != nullptr; command = command->get_parent()) {
    for (const auto* option : command->get_options()) {
      for (const auto& name : option->get_lnames())
        out.push_back("--" + name);
    }
  }
  return out;
}

/// What other programs call these options.
constexpr std::pair<const char*, const char*> other_option_names[] = {
    {"--format", "-o --output -w --write-out"},
    {"--username", "--user"},
    {"--filter", "--grep"},
    {"--ca", "--cacert"}};

std::set<std::string> options_meant(const CLI::App& command, const std::string& word) {
  const auto names = long_option_names(&command);
  for (const auto& [meant, words] : other_option_names) {
    if (std::ranges::count(names, meant) > 0 && std::ranges::count(split_words(words, " "), word) > 0)
      return {meant};
  }
  if (word == "--follow" && words_of_command(command).starts_with("logs"))
    return {"holdfast logs watch"};
  return closest_names(word, names);
}

} // namespace

std::string unknown_word_error(const CLI::App& app, const std::vector<std::string>& arguments,
                               const std::string& word) {
  // The parser reads on behind an unknown word, so only the commands in front of it count.
  const CLI::App* command = &app;
  std::string path = app.get_name();
  for (const auto& argument : arguments) {
    const auto parsed = command->get_subcommands();
    if (!parsed.empty() && parsed.front()->check_name(argument)) {
      command = parsed.front();
      path += " " + command->get_name();
    } else if (argument == word) {
      break;
    }
  }
  const bool is_option = word.size() > 1 && word.front() == '-';
  const auto typed = is_option ? word.substr(0, word.find('=')) : word; // the value may be a password
  const bool is_group = !subcommand_names(*command).empty();
  const char* what = is_option ? "unknown option" : is_group ? "unknown command" : "unexpected argument";
  auto out = fmt::format("Error: {} '{}' for '{}'\n", what, printable(typed), path);
  const auto closest = is_option ? options_meant(*command, typed) : commands_meant(*command, typed);
  if (!closest.empty())
    out += fmt::format("Did you mean '{}'?\n", fmt::join(closest, "' or '"));
  return out + fmt::format("Run '{} --help' for usage.\n", path);
}

std::string usage_error(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty())
    command = command->get_subcommands().front();
  const auto* parent = command->get_parent();
  const auto path = parent == nullptr ? "" : "holdfast " + words_of_command(*command);
  const std::string what = error.what();
  if (parent == nullptr || !(what.starts_with("words ") || what.starts_with("words:"))) {
    const auto above = path.substr(0, path.rfind(' '));
    return fmt::format("Error: {}\n{}", what, command->help(above));
  }
  // `words` is only the parser's name for the rest of the line.
  auto out =
      fmt::format("Error: {}\nUsage: {}\n",
                  what.starts_with("words:") ? what.substr(what.find(' ') + 1) : "arguments are missing",
                  synopsis_of(*command));
  const auto& verb = command->get_name();
  if (is_object_kind(parent->get_name()) && (verb == "get" || verb == "remove"))
    out += fmt::format("'{}' acts on one param. For the whole object, use 'holdfast {} {} {}'.\n", verb,
                       parent->get_name(), verb == "get" ? "show" : "destroy",
                       printable(util::shell_word(command->get_option("id")->results().at(0))));
  return out + fmt::format("Run '{} --help' for usage.\n", path);
}

} // namespace holdfast::cli
