#include "tools/holdfast/machines/machine_commands.hpp"

#include "tools/backup/pending_installations.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"
#include "util/json_texts.hpp"
#include "util/values.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>

#include <iostream>

namespace holdfast::cli {
namespace {

struct reinstall_words {
  std::string id;
  std::string workflow;
  bool confirmed = false;
};

bool is_installer_entry(const std::string& entry) {
  return entry.starts_with("bootenv:") && entry.ends_with("-install");
}

/// The machine's own list may be older than its workflow's stages, or have tasks that the last run added.
std::vector<std::string> entries_of_workflow(session& server, const std::string& name) {
  const auto workflow = server.get(join("workflows", name));
  if (const auto errors = json::texts_at(workflow, "Errors"); !errors.empty())
    throw failure{
        fmt::format("the workflow {} is not available: {}. Nothing was changed", name, errors.front())};
  std::vector<std::string> out;
  for (const auto& key : json::texts_at(workflow, "Stages")) {
    const auto stage = server.get(join("stages", key));
    out.push_back("stage:" + key);
    if (const auto boot_env = text(stage, "BootEnv"); !boot_env.empty())
      out.push_back("bootenv:" + boot_env);
    std::ranges::move(json::texts_at(stage, "Tasks"), std::back_inserter(out));
  }
  return out;
}

void confirm_reinstall(context& c, const value& machine, const std::string& workflow) {
  const auto name = printable(text(machine, "Name"));
  c.prompts() << fmt::format(
                     "{} ({}) will reboot, and the workflow {} will erase its system.\nReinstall {}? [y/N] ",
                     name,
                     printable(text(machine, "Address").empty() ? text(machine, "Uuid")
                                                                : text(machine, "Address")),
                     printable(workflow), name)
              << std::flush;
  std::string typed;
  std::getline(std::cin, typed);
  if (!util::parse_bool(typed).value_or(false))
    throw failure{"not confirmed: nothing was changed. Scripts confirm with --yes"};
}

/// An installer sets Runnable when it has booted. Setting it earlier would give its tasks to a drpcli in the old system.
bool may_set_runnable(session& server, const value& machine) {
  if (!text(machine, "BootEnv").ends_with("-install"))
    return true;
  if (text(machine, "CurrentJob").empty())
    return false;
  request ask;
  ask.path = join("jobs", text(machine, "CurrentJob"));
  const auto job = json::parse(server.call_any(std::move(ask)).body);
  return job && text(*job, "State") == "failed" && text(*job, "BootEnv") == text(machine, "BootEnv");
}

void reinstall(const reinstall_words& given, context& c) {
  const auto machine = c.server().get(join("machines", given.id));
  const auto name = text(machine, "Name");
  if (flag(machine, "Locked"))
    throw failure{
        fmt::format(R"({} is locked. To unlock it, run: holdfast machines update {} '{{"Locked": false}}')",
                    name, text(machine, "Uuid"))};
  const auto workflow = given.workflow.empty() ? text(machine, "Workflow") : given.workflow;
  const auto entries =
      workflow.empty() ? std::vector<std::string>() : entries_of_workflow(c.server(), workflow);
  if (std::ranges::none_of(entries, is_installer_entry))
    throw failure{(workflow.empty() ? name + " has no workflow"
                                    : "the workflow " + workflow + " has no bootenv named *-install") +
                  ": choose one that installs a system with --workflow; `holdfast workflows list -F summary` "
                  "lists them"};
  if (!given.confirmed)
    confirm_reinstall(c, machine, workflow);
  std::vector<std::string> steps;
  const auto add = [&steps](std::string_view operation, std::string_view path, const std::string& content) {
    steps.push_back(msg::json_object().text("op", operation).text("path", path).raw("value", content).take());
  };
  for (const std::string field : {"Name", "Workflow", "BootEnv"}) // what the user has confirmed
    add("test", "/" + field, json::quoted(text(machine, field.c_str())));
  add("replace", "/Workflow", json::quoted(workflow));
  if (workflow == text(machine, "Workflow")) {
    add("replace", "/Tasks", json::encode(entries));
    add("replace", "/CurrentTask", "0");
  }
  if (may_set_runnable(c.server(), machine))
    add("replace", "/Runnable", "true");
  // Each value is a new order, and the agent reboots once for it. So a second reinstall reaches a machine that has booted
  // its disk instead.
  add("add", "/Meta/holdfast~1reinstall", json::quoted(std::to_string(msg::wall_ms())));
  try {
    request what;
    what.method = "PATCH";
    what.path = join("machines", text(machine, "Uuid"));
    what.body = msg::json_list(steps);
    what.reports_overrides = false;
    const auto result = parse_json(c.server().call(std::move(what)).body, "the response");
    if (const auto* meta = json::object_at(result, "Meta");
        meta != nullptr && json::text_at(*meta, "holdfast/installation").starts_with("held"))
      throw failure{"the installation of " + name +
                    " is held, because only a user can order it: log in with -U and -P"};
    c.print(result);
  } catch (const failure& error) {
    if (std::string_view(error.what()).find("Test op failed") == std::string_view::npos)
      throw;
    throw failure{
        name + " has been changed meanwhile, so it is not reinstalled: look at it, and repeat the command"};
  }
  c.config.person.tell(printable(name) +
                       " reboots if its agent is running; otherwise, boot it from the network");
}

void cancel_installation(const std::string& id, context& c) {
  auto machine = c.server().get(join("machines", id));
  if (!awaits_installation(machine))
    throw failure{text(machine, "Name") +
                  " has no installation to cancel: it has ended, or was never assigned"};
  const auto change = [&](std::string steps) {
    request what;
    what.method = "PATCH";
    what.path = join("machines", text(machine, "Uuid"));
    what.parameters = {{"force", "true"}};
    what.body = std::move(steps);
    what.reports_overrides = false;
    return parse_json(c.server().call(std::move(what)).body, "the response");
  };
  const bool was_locked = flag(machine, "Locked");
  // Only a change of stage drops the tasks.
  machine = change(fmt::format(R"([{}{{"op":"replace","path":"/Workflow","value":""}},)"
                               R"({{"op":"replace","path":"/Stage","value":"{}"}},)"
                               R"({{"op":"replace","path":"/BootEnv","value":"local"}}])",
                               was_locked ? R"({"op":"replace","path":"/Locked","value":false},)" : "",
                               text(machine, "Stage") == "local" ? "none" : "local"));
  if (was_locked) // a locked machine takes only a write that unlocks it
    machine = change(R"([{"op":"replace","path":"/Locked","value":true}])");
  c.print(machine);
}

} // namespace

void add_reinstall_command(CLI::App& machines, context& c) {
  const auto given = std::make_shared<reinstall_words>();
  auto* verb = machines.add_subcommand("reinstall", "erase a machine and install its system again");
  verb->add_option("id", given->id)->required();
  verb->add_option("--workflow", given->workflow, "the workflow that installs it; default: the machine's");
  verb->add_flag("-y,--yes", given->confirmed, "do not ask for confirmation");
  verb->callback([given, &c] { reinstall(*given, c); });

  auto* cancel =
      machines.add_subcommand("cancel-install", "withdraw an installation, and boot the machine's disk");
  cancel->add_option("id", given->id)->required();
  cancel->callback([given, &c] { cancel_installation(given->id, c); });

  auto* forget = machines.add_subcommand("forget-hardware", "let another server take the machine's place");
  forget->add_option("id", given->id)->required();
  forget->callback([given, &c] {
    request what;
    what.method = "DELETE";
    what.path = join("machines", join(given->id, "inventory"));
    c.print(parse_json(c.server().call(std::move(what)).body, "the response"));
  });
}

} // namespace holdfast::cli
