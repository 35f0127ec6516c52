#include "tools/holdfast/commands/names.hpp"

#include "tools/client/documents/json_access.hpp"
#include "util/uuid.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli {

namespace {

void remember_names(context& c, const value& list, const char* key) {
  if (!list.IsArray())
    return;
  for (const auto& one : list.GetArray())
    c.names[text(one, key)] = text(one, "Name");
}

/// A few machines are read one by one, and more with a single list.
void look_up_name(context& c, bool of_machine, const std::string& id, int earlier_lookups) {
  constexpr int single_reads = 20;
  const query slim{{"slim", "Params,Meta"}};
  try {
    if (!of_machine && earlier_lookups == 0)
      remember_member_names(c, c.server().members());
    else if (of_machine && earlier_lookups < single_reads)
      c.names[id] = text(c.server().get(join("machines", id), slim), "Name");
    else if (of_machine && earlier_lookups == single_reads)
      remember_names(c, c.server().get("machines", slim), "Uuid");
  } catch (const failure&) { // deleted, or not visible to this user
  }
}

} // namespace

std::string machine_key(const std::string& word) {
  const bool is_name = !word.empty() && !msg::is_uuid(word) && word.find_first_of(":/") == std::string::npos;
  return is_name ? "Name:" + word : word;
}

void accept_machine_names(CLI::App& command) {
  if (auto* id = command.get_option_no_throw("id"))
    id->transform(machine_key)->description("the machine's name or UUID, or Index:value");
  for (auto* below : command.get_subcommands([](CLI::App*) { return true; }))
    accept_machine_names(*below);
}

std::string machine_uuid(context& c, const std::string& word) {
  const auto key = machine_key(word);
  return key.starts_with("Name:") ? text(c.server().get(join("machines", key)), "Uuid") : word;
}

query filters_of_kind(context& c, const std::string& prefix, const std::vector<std::string>& words) {
  auto out = filters(words);
  for (auto& [field, test] : out) {
    if (prefix != "jobs" || field != "Machine")
      continue;
    const auto open = test.find('(');
    const auto function = test.substr(0, open);
    if (open == std::string::npos) {
      test = machine_uuid(c, test);
    } else if (test.ends_with(')') && std::set<std::string>{"Eq", "Ne", "In", "Nin"}.contains(function)) {
      auto machines = split_words(test.substr(open), "(,)");
      for (auto& machine : machines)
        machine = machine_uuid(c, machine);
      test = fmt::format("{}({})", function, fmt::join(machines, ","));
    }
  }
  return out;
}

void remember_member_names(context& c, const value& peers) {
  remember_names(c, peers, "ConsensusID");
}

name_lookup names_for_summary(context& c) {
  const auto group = c.command.substr(0, c.command.find(' '));
  const bool of_machines = group == "jobs";
  // Elsewhere a UUID is the user's data, such as a param or a file name.
  const bool of_members = std::set<std::string>{"ha", "vip", "system", "info", "actors"}.contains(group) ||
                          c.command.ends_with(" status");
  if (!c.remote || (!of_machines && !of_members))
    return {};
  return [&c, of_machines, lookups = 0](const std::string& label, const std::string& id) mutable {
    if (of_machines ? label != "Machine" : label == "ConsensusID")
      return id;
    if (!c.names.contains(id))
      look_up_name(c, of_machines, id, lookups++);
    return c.names[id].empty() ? id : c.names[id];
  };
}

} // namespace holdfast::cli
