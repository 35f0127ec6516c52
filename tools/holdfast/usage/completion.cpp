// Shell completion: a script made from the command tree itself, so that it cannot fall behind. An argument's type name says
// what its values are. Members are not known in advance, so the script asks the server for them.
#include "store/duty_types.hpp"
#include "tools/holdfast/usage/usage.hpp"

#include <fmt/format.h>

#include <map>
#include <ostream>

namespace holdfast::cli {

namespace {

/// The values of an argument, each followed by a blank. `@FIELD` stands for that field of each member.
std::string values_of(const CLI::Option& option) {
  const auto type = option.get_type_name();
  if (type == "MEMBER" || type == "MEMBER-ID")
    return type == "MEMBER" ? "@Name " : "@ConsensusID ";
  if (type.starts_with("FORMAT"))
    return "summary json yaml text table ";
  std::string out;
  if (type.starts_with("ACTOR")) {
    for (const auto& part : msg::duty_table::rows())
      out += part.is_actor ? std::string(part.name) + " " : "";
  } else if (type.ends_with('}')) { // CLI11 writes the choices as {a,b}
    for (const auto& choice : split_words(type.substr(type.find('{')), "{,}"))
      out += choice + " ";
  }
  return out;
}

struct completion_table {
  std::vector<std::pair<std::string, std::string>> commands; ///< what may follow the words of each
  std::map<std::string, std::string> options;                ///< the values of each option that takes one

  void add(const CLI::App& command, const std::string& path) {
    std::string words;
    for (const auto* child : command.get_subcommands({})) {
      words += child->get_name() + " ";
      add(*child, path + " " + child->get_name());
    }
    bool is_first_argument = true;
    for (const auto* option : command.get_options()) {
      for (const auto& name : option->get_lnames())
        words += "--" + name + " ";
      if (option->get_positional())
        words += std::exchange(is_first_argument, false) ? values_of(*option) : "";
      else
        add_option(*option, command.get_parent() == nullptr);
    }
    commands.emplace_back(path, words);
  }

  /// The global options come last. A global flag such as -f must not hide the command that follows it.
  void add_option(const CLI::Option& option, bool is_global) {
    for (const auto& name : split_words(option.get_name(false, true), ",")) {
      if (option.get_items_expected_max() > 0)
        options[name] += options[name].contains(values_of(option)) ? "" : values_of(option);
      else if (is_global)
        options.erase(name);
    }
  }
};

// Names from the server never pass through compgen -W or eval, which would expand them.
constexpr const char* bash_script = R"sh(_holdfast() {{
  local typed=holdfast choices= option= word current choice last=
  local -a line=() server=()
  for word in "${{COMP_WORDS[@]:1:$COMP_CWORD}}"; do # bash splits words at = and :
    case "$word $last" in
      ": "?* | *" :") line[-1]+=$word ;;
      "= -"*) ;;
      --*=*" $last") line+=("${{word%%=*}}" "${{word#*=}}") ;; # zsh does not
      *) line+=("$word") ;;
    esac
    last=$word
  done
  [[ $last != = ]] || line+=("")
  current=${{line[-1]}}
  for word in "${{line[@]:0:${{#line[@]}}-1}}"; do
    case "$option $word" in
      {server_options}) server+=("$option" "${{word/#\~/$HOME}}"); option= ;;
      " --insecure") server+=("$word") ;;
      " -"*) ! _holdfast_values "$word" || option=$word ;;
      " "*) typed="$typed $word" ;;
      *) option= ;;
    esac
  done
  if [[ -n $option ]]; then
    _holdfast_values "$option"
  elif [[ $current == -* ]]; then
    until _holdfast_words "$typed"; do typed=${{typed% *}}; done
    choice=$choices
    [[ $typed == holdfast ]] || {{ _holdfast_words holdfast; choices="$choice$choices"; }}
  else
    _holdfast_words "$typed"
  fi
  COMPREPLY=($(compgen -W "$choices" -- "$current" | grep -v '^@'))
  [[ $choices == *@* && $current != -* ]] || return 0
  choices=${{choices#*@}}
  while IFS= read -r choice; do
    [[ -z $choice || $choice != "$current"* ]] || COMPREPLY+=("$(printf %q "$choice")")
  done < <(timeout 3 "${{COMP_WORDS[0]}}" "${{server[@]}}" ha peers -F text -H -j 0 -J "${{choices%% *}}" </dev/null 2>/dev/null)
}}
_holdfast_values() {{
  case "$1" in
{values}    *) return 1 ;;
  esac
}}
_holdfast_words() {{
  choices=
  case "$1" in
{words}    *) return 1 ;;
  esac
}}
complete -o default -F _holdfast holdfast
)sh";

constexpr const char* fish_script = R"sh(function __holdfast_values
  switch $argv[1]
{values}    case '*'; return 1
  end
end
function __holdfast_choices
  switch "$argv"
{words}    case '*'; return 1
  end
end
function __holdfast_words
  set -l words (commandline -opc)
  set -l typed holdfast
  set -l server
  set -l option
  set -l choices
  for word in $words[2..]
    if set -q option[1]
      contains -- $option {server_options}; and set -a server $option $word
      set option
    else if string match -q -- '-*' $word
      contains -- (string split -f1 -- = $word) --insecure {server_options}; and not __holdfast_values $word >/dev/null
      and set -a server $word
      __holdfast_values $word >/dev/null; and set option $word
    else
      set -a typed $word
    end
  end
  if set -q option[1]
    set choices (__holdfast_values $option)
  else if string match -q -- '-*' (commandline -ct)
    while not set choices (__holdfast_choices $typed)
      set -e typed[-1]
    end
    set choices (string match -- '-*' $choices (__holdfast_choices holdfast))
  else
    set choices (__holdfast_choices $typed)
  end
  for choice in $choices
    if string match -q -- '@*' $choice
      timeout 3 $words[1] $server ha peers -F text -H -j 0 -J (string sub -s 2 $choice) </dev/null 2>/dev/null
    else
      printf '%s\n' $choice
    end
  end
end
complete -c holdfast -a '(__holdfast_words)'
)sh";

/// The script passes these on when it asks for the members.
constexpr std::array server_options{"-E", "--endpoint", "-U",      "--username", "-P",           "--password",
                                    "-T", "--token",    "--ca", "--fingerprint"};

std::string completion_script(const CLI::App& root, bool for_fish) {
  completion_table table;
  table.add(root, "holdfast");
  const auto branch = [for_fish](const auto& row) {
    return for_fish ? fmt::format("    case '{}'; printf '%s\\n' {}\n", row.first, row.second)
                    : fmt::format("    '{}') choices='{}' ;;\n", row.first, row.second);
  };
  std::string words;
  std::string values;
  for (const auto& row : table.commands)
    words += branch(row);
  for (const auto& row : table.options)
    values += branch(row);
  const auto passed = for_fish ? fmt::format("{}", fmt::join(server_options, " "))
                               : fmt::format("\"{} \"*", fmt::join(server_options, " \"* | \""));
  return fmt::format(fmt::runtime(for_fish ? fish_script : bash_script), fmt::arg("words", words),
                     fmt::arg("values", values), fmt::arg("server_options", passed));
}

} // namespace

void add_completion_command(CLI::App& app, context& c) {
  auto* group = app.add_subcommand("completion", "print a completion script for a shell");
  group->require_subcommand(1);
  group->add_subcommand("bash", "source <(holdfast completion bash)")->callback([&app, &c] {
    c.print_text(completion_script(app, false));
  });
  group->add_subcommand("zsh", "source <(holdfast completion zsh)")->callback([&app, &c] {
    c.print_text("autoload -U +X compinit bashcompinit; (( $+functions[compdef] )) || compinit; bashcompinit\n" + completion_script(app, false));
  });
  group->add_subcommand("fish", "holdfast completion fish | source")->callback([&app, &c] {
    c.print_text(completion_script(app, true));
  });
}

} // namespace holdfast::cli
