// What --help shows: the commands in the order in which an operator needs them, and examples on each page.
// tests/integration/cli/help_examples.py runs every example as it is printed.
#include "tools/holdfast/objects/object_commands.hpp"
#include "tools/holdfast/usage/usage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

namespace holdfast::cli {

namespace {

struct help_section {
  const char* title;
  const char* commands; ///< separated by blanks
};

constexpr help_section help_sections[] = {
    {"Cluster", "status doctor console ha journal vip trace actors support"},
    {"Data", "apply files isos contents backup restore prefs"},
    {"Services", "kv etcd lock services run agent"},
    {"Server", "info logs events system objects wal completion help version"},
};

/// Only `help --all` lists these. `KIND` is any kind of object.
constexpr const char* rare_commands[] = {
    "agent",           "objects",     "run",         "wal",          "ha doctor",      "ha dump",
    "ha enroll",       "ha id",       "ha leader",   "ha showHa",    "ha failOverSafe", "ha introduction",
    "ha repair-state", "files certs", "isos certs",  "system action", "system actions", "system runaction",
    "system ha",       "KIND action", "KIND actions", "KIND runaction", "KIND etag",     "KIND indexes",
    "KIND patch"};

/// A page shows those that begin with its words, in this order.
constexpr const char* help_examples[] = {
    "status",
    "doctor",
    "console",
    "console actors --once",
    "console --until 'node.Applied == cluster.Commit' --for 30s",
    "console cluster --json --once",
    "console --record incident.jsonl --for 1s",
    "console --replay incident.jsonl",
    "journal",
    "journal --since 2h --json",
    "trace probe",
    "trace slow",
    "ha peers -F summary",
    "ha doctor -F summary",
    "ha failOverSafe 3s",
    "ha ok-to-stop server-3 --wait 10m",
    "ha ok-to-destroy server-3 --wait 10m",
    "ha ready --wait 10m",
    "ha transfer server-2",
    "ha drain server-3 --for 0",
    "ha verify",
    "ha join-token --ttl 1h",
    "ha join-token --list -F summary",
    "ha priority server-2 200",
    "ha failback off",
    "ha upgrade --check -F summary",
    "ha roots -F summary",
    "vip status -F summary",
    "actors -F summary",
    "actors suspend vip --on server-3 --why 'a drill'",
    "actors resume vip --on server-3",
    "actors kill vip --on server-3 --why 'a drill'",
    "support",
    "files upload /etc/os-release as notes/os-release",
    "files list notes",
    "files download notes/os-release to os-release",
    "files status -F summary",
    "files wait --all 30s",
    "isos list",
    "kv put app/db/host 10.0.0.5",
    "kv get app/db/host",
    "kv list app/ -F summary",
    "kv export app/",
    "kv delete app/db/host",
    "etcd status",
    "lock nightly -- date",
    "services -F summary",
    "run myapp",
    "agent --machine $UUID --ca holdfast.crt --token-file token --state-dir agent --oneshot",
    "contents list -F summary",
    "backup run copy --once",
    "backup verify copy",
    "restore copy --base-root restored --dry-run",
    "restore copy --base-root restored --to latest",
    "wal check restored/wal",
    "prefs list",
    "prefs set debugDhcp warn",
    "info get",
    "info check",
    "logs get",
    R"(events post '{"Type": "drill", "Action": "begin", "Key": "night"}')",
    "system certs get",
    "system ha active -F summary",
    "objects list",
    "completion bash > holdfast.bash",
    "help ha transfer",
    "help --all",
    "version",
    "apply site.yaml --dry-run --diff",
    "apply site.yaml",
    R"(profiles create '{"Name": "site"}')",
    "profiles set site param ntp-server to 10.0.0.1",
    "profiles get site param ntp-server",
    "profiles destroy site",
    "machines create m1",
    "machines show m1",
    "machines count",
    "machines render m1 bootenv local",
    "users token rocketskates ttl 1h",
};

constexpr const char* first_examples[] = {"status", "console", "journal --since 2h",
                                          "profiles list -F summary"};

bool is_rare(const CLI::App* command) {
  auto words = words_of_command(*command);
  if (words.starts_with("system ha "))
    words.erase(0, words.find("ha "));
  else if (const auto blank = words.find(' '); blank != std::string::npos && is_object_kind(words.substr(0, blank)))
    words.replace(0, blank, "KIND");
  return std::ranges::count(rare_commands, words) > 0;
}

class help_formatter final : public CLI::Formatter {
public:
  explicit help_formatter(bool shows_all) : shows_all_(shows_all) {}

  std::string make_help(const CLI::App* page, std::string name, CLI::AppFormatMode mode) const override {
    if (page->get_parent() != nullptr) {
      auto text = Formatter::make_help(page, std::move(name), mode);
      // CLI11 2.1 puts an empty line before the footer, and 2.4 leaves that to make_footer().
      if (const auto footer = make_footer(page); !footer.empty()) {
        const auto at = text.rfind(footer);
        if (at != std::string::npos && !text.substr(0, at).ends_with("\n\n"))
          text.insert(at, "\n");
      }
      return text + where_to_read_on(*page);
    }
    return make_description(page) + make_usage(page, std::move(name)) + commands(*page) + object_types() +
           "\n" + make_footer(page) + options(*page, "Options") +
           (shows_all_ ? options(*page, rare_options) + rare_subcommands(*page) : where_to_read_on(*page));
  }

  std::string make_subcommand(const CLI::App* command) const override {
    return shows(command) ? Formatter::make_subcommand(command) : "";
  }

  std::string make_footer(const CLI::App* page) const override {
    auto examples = examples_of(*page);
    for (const auto* command : page->get_subcommands({})) {
      if (!shows(command))
        std::erase_if(examples, [hidden = examples_of(*command)](const std::string& one) {
          return std::ranges::count(hidden, one) > 0;
        });
    }
    std::string out;
    for (const auto& example : examples)
      out += "  holdfast " + example + "\n";
    return page->get_footer() + (out.empty() ? out : "Examples:\n" + out);
  }

private:
  [[nodiscard]] bool shows(const CLI::App* command) const { return shows_all_ || !is_rare(command); }

  [[nodiscard]] std::string where_to_read_on(const CLI::App& page) const {
    if (page.get_parent() == nullptr)
      return "\nRun 'holdfast help COMMAND' for a command, and 'holdfast help --all' for the less common\n"
             "commands and options.\n";
    if (shows_all_ || std::ranges::none_of(page.get_subcommands({}), is_rare))
      return "";
    return "\nRun 'holdfast help --all " + words_of_command(page) + "' for the less common commands.\n";
  }

  [[nodiscard]] std::string options(const CLI::App& root, const std::string& group) const {
    return make_group(group, false,
                      root.get_options([&group](const CLI::Option* one) { return one->get_group() == group; }));
  }

  /// Of the groups; those of the kinds of objects appear once.
  static std::string rare_subcommands(const CLI::App& root) {
    std::string out = "\nLess common subcommands; 'holdfast help --all COMMAND' has the whole list of a command:\n";
    for (const auto* group : root.get_subcommands({})) {
      if (is_object_kind(group->get_name()) && group->get_name() != "machines")
        continue;
      for (const auto* command : group->get_subcommands(is_rare))
        out += fmt::format("  {:<22}{}\n", words_of_command(*command), command->get_description());
    }
    return out;
  }

  /// A command that no section names comes at the end of the last one.
  [[nodiscard]] std::string commands(const CLI::App& root) const {
    std::string out;
    std::set<std::string> shown;
    const auto show = [&](const CLI::App* command) {
      if (shows(command) && shown.insert(command->get_name()).second)
        out += fmt::format("  {:<12}{}\n", command->get_name(), command->get_description());
    };
    for (const auto& kind : object_kinds())
      shown.insert(kind.prefix);
    for (const auto& section : help_sections) {
      out += fmt::format("\n{}:\n", section.title);
      for (const auto& name : split_words(section.commands, " "))
        show(root.get_subcommand(name));
    }
    for (const auto* command : root.get_subcommands({}))
      show(command);
    return out;
  }

  static std::string object_types() {
    constexpr std::size_t columns = 78;
    std::string out = "\nObjects, each with list, show, create, update, destroy and more:\n";
    std::string row = " ";
    for (const auto& kind : object_kinds()) {
      const std::string word = std::string{" "} + kind.prefix;
      if (row.size() + word.size() > columns)
        out += std::exchange(row, " ") + "\n";
      row += word;
    }
    return out + row + "\n";
  }

  bool shows_all_;
};

std::string help_text(const CLI::App& root, const std::vector<std::string>& words, bool all) {
  const CLI::App* page = &root;
  std::string name = root.get_name();
  for (const auto& word : words) {
    const auto found = page->get_subcommands([&word](const CLI::App* one) { return one->check_name(word); });
    if (found.empty())
      throw failure{"'" + name + "' has no command '" + word + "': `holdfast help` lists the commands"};
    page = found.front();
    name += " " + page->get_name();
  }
  return help_formatter(all).make_help(page, name, CLI::AppFormatMode::Normal);
}

} // namespace

bool is_object_kind(const std::string& word) {
  return std::ranges::count(object_kinds(), word, &object_kind::prefix) > 0;
}

std::string words_of_command(const CLI::App& command) {
  const auto* parent = command.get_parent();
  if (parent == nullptr)
    return "";
  return parent->get_parent() == nullptr ? command.get_name() : words_of_command(*parent) + " " + command.get_name();
}

std::string synopsis_of(const CLI::App& command) {
  auto out = "holdfast " + words_of_command(command);
  for (const auto* argument : command.get_options([](const CLI::Option* one) { return one->get_positional(); })) {
    auto text = argument->get_name();
    const auto& description = argument->get_description();
    // `words` stands for a phrase with keywords, such as `param NAME to VALUE`, which is then its description.
    if (text == "words" && !description.empty() && description.find_first_of(",;(") == std::string::npos) {
      text = description;
    } else if (!argument->get_type_name().ends_with("{" + text + "}")) {
      std::ranges::transform(text, text.begin(), [](unsigned char one) { return static_cast<char>(std::toupper(one)); });
      text += argument->get_expected_max() > 1 ? "..." : "";
    }
    out += argument->get_required() ? " " + text : " [" + text + "]";
  }
  return out;
}

std::vector<std::string> examples_of(const CLI::App& command) {
  if (command.get_parent() == nullptr)
    return {std::begin(first_examples), std::end(first_examples)};
  std::vector<std::string> all{std::begin(help_examples), std::end(help_examples)};
  for (const auto& kind : object_kinds())
    all.push_back(std::string{kind.prefix} + " list -F summary");
  std::erase_if(all, [page = words_of_command(command) + " "](const std::string& one) {
    return !(one + " ").starts_with(page);
  });
  return all;
}

void arrange_help(CLI::App& app) {
  app.formatter(std::make_shared<help_formatter>(false));
}

void add_help_commands(CLI::App& app, context& c) {
  app.add_subcommand("version", "print the version of this program")->callback([&app, &c] {
    c.print_text(app.version(), "\n");
  });
  const auto words = std::make_shared<std::vector<std::string>>();
  auto* help = app.add_subcommand("help", "show the help of a command");
  auto* command = help->add_option("command", *words, "its words");
  auto* all = help->add_flag("--all")->description("also show the less common commands and options");
  auto* man = help->add_flag("--man")->description("print the man page, in roff")->excludes(command);
  help->callback([&app, &c, words, all, man] {
    c.print_text(man->count() > 0 ? man_page(app) : help_text(app, *words, all->count() > 0));
  });
}

} // namespace holdfast::cli
