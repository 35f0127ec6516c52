// Shell completion: a script made from the command tree itself, so that it cannot fall behind.
#include "tools/holdfast/usage/usage.hpp"

#include <ostream>

namespace holdfast::cli {

namespace {

/// One branch of a shell's switch: what may follow the words in `path`.
using completion_case = std::string (*)(const std::string& path, const std::string& words);

std::string bash_case(const std::string& path, const std::string& words) {
  return "    '" + path + "') choices='" + words + "' ;;\n";
}

std::string fish_case(const std::string& path, const std::string& words) {
  return "    case '" + path + "'; printf '%s\\n' " + words + "\n";
}

void collect(const CLI::App& app, const std::string& path, completion_case branch, std::string& cases) {
  std::string words;
  for (const auto* child : app.get_subcommands([](const CLI::App*) { return true; })) {
    words += child->get_name() + " ";
    collect(*child, path + " " + child->get_name(), branch, cases);
  }
  for (const auto* option : app.get_options()) {
    for (const auto& name : option->get_lnames())
      words += "--" + name + " ";
    const auto type = option->get_type_name(); // CLI11 writes the choices as {a,b}
    if (option->get_positional() && type.ends_with('}')) {
      for (const auto& choice : split_words(type.substr(type.find('{')), "{,}"))
        words += choice + " ";
    }
  }
  cases += branch(path, words);
}

constexpr const char* bash_head = R"(_holdfast() {
  local current="${COMP_WORDS[COMP_CWORD]}" typed=holdfast choices= word
  for word in "${COMP_WORDS[@]:1:$((COMP_CWORD-1))}"; do
    case "$word" in -*) ;; *) typed="$typed $word" ;; esac
  done
  case "$typed" in
)";
constexpr const char* bash_tail = R"(  esac
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
}
complete -o default -F _holdfast holdfast
)";
constexpr const char* fish_head = R"(function __holdfast_words
  set -l typed (commandline -opc)
  set typed[1] holdfast
  switch (string join ' ' (string match -v -- '-*' $typed))
)";
constexpr const char* fish_tail = R"(  end
end
complete -c holdfast -a '(__holdfast_words)'
)";

} // namespace

void add_completion_command(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("completion", "print a completion script for a shell");
  group->require_subcommand(1);
  auto* root = &app;
  const auto print = [root, &c](const std::string& preamble) {
    std::string cases;
    collect(*root, "holdfast", bash_case, cases);
    c.print_text(preamble + bash_head + cases + bash_tail);
  };
  group->add_subcommand("bash", "source <(holdfast completion bash)")->callback([print] { print(""); });
  group->add_subcommand("zsh", "source <(holdfast completion zsh)")->callback([print] {
    print("autoload -U +X bashcompinit && bashcompinit\n");
  });
  group->add_subcommand("fish", "holdfast completion fish | source")->callback([root, &c] {
    std::string cases;
    collect(*root, "holdfast", fish_case, cases);
    c.print_text(fish_head + cases + fish_tail);
  });
}

} // namespace holdfast::cli
