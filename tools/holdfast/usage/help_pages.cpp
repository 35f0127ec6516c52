// What --help shows: the commands in the order in which an operator needs them, and examples on each page.
// tests/integration/cli/help_examples.py runs every example as it is printed.
#include "tools/holdfast/objects/object_commands.hpp"
#include "tools/holdfast/usage/usage.hpp"

#include <fmt/format.h>

#include <algorithm>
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

/// The words that lead to a page, each followed by a blank.
std::string words_of_page(const CLI::App* page) {
  return page->get_parent() == nullptr ? "" : words_of_page(page->get_parent()) + page->get_name() + " ";
}

std::vector<std::string> examples_of_page(const std::string& page) {
  if (page.empty())
    return {std::begin(first_examples), std::end(first_examples)};
  std::vector<std::string> all{std::begin(help_examples), std::end(help_examples)};
  for (const auto& kind : object_kinds())
    all.push_back(std::string{kind.prefix} + " list -F summary");
  std::erase_if(all, [&page](const std::string& one) { return !(one + " ").starts_with(page); });
  return all;
}

class help_formatter final : public CLI::Formatter {
public:
  std::string make_help(const CLI::App* page, std::string name, CLI::AppFormatMode mode) const override {
    if (page->get_parent() != nullptr)
      return Formatter::make_help(page, std::move(name), mode);
    return make_description(page) + make_usage(page, std::move(name)) + commands(*page) + object_types() +
           "\n" + make_footer(page) + make_groups(page, mode);
  }

  std::string make_footer(const CLI::App* page) const override {
    std::string out;
    for (const auto& example : examples_of_page(words_of_page(page)))
      out += "  holdfast " + example + "\n";
    return page->get_footer() + (out.empty() ? out : "Examples:\n" + out);
  }

private:
  /// A command that no section names comes at the end of the last one.
  static std::string commands(const CLI::App& root) {
    std::string out;
    std::set<std::string> shown;
    const auto show = [&](const CLI::App* command) {
      if (shown.insert(command->get_name()).second)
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
};

} // namespace

void arrange_help(CLI::App& app) {
  app.formatter(std::make_shared<help_formatter>());
}

} // namespace holdfast::cli
