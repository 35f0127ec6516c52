// holdfast services and holdfast run.
#include "tools/holdfast/commands/commands.hpp"
#include "tools/holdfast/services/service_reports.hpp"
#include "tools/holdfast/services/service_runner.hpp"
#include "util/json_fields.hpp"
#include "util/process.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace holdfast::cli {

namespace {

cluster::service_paths local_service_paths(const context& c) {
  const auto root = c.env("RS_SERVICES_ROOT");
  return {std::filesystem::absolute(root.empty() ? "/" : root)};
}

std::filesystem::path service_file(const context& c, const std::string& name) {
  if (!cluster::is_service_name(name))
    throw failure{"invalid service name '" + name + "': use up to 64 letters, digits, '-' and '_'"};
  auto file = local_service_paths(c).definition(name);
  if (!std::filesystem::exists(file))
    throw failure{file.string() + " does not exist; examples are in /usr/share/holdfast/services"};
  return file;
}

void run_named_service(context& c, const std::string& name) {
  service_file(c, name);
  service_context service;
  service.name = name;
  service.paths = local_service_paths(c);
  service.file_root = std::filesystem::absolute(
      c.env("RS_FILE_ROOT").empty() ? c.config.base_root + "/tftpboot" : c.env("RS_FILE_ROOT"));
  service.client = {c.config, c.make_transport, true};
  auto& config = service.client.config;
  config.memory.clear();
  config.person = {};
  if (config.endpoints.size() != 1)
    throw failure{"the endpoint of a runner must be the member on this host alone: set RS_ENDPOINT"};
  c.result_stream(); // standard output belongs to the service
  run_service(service);
}

void list_services(context& c) {
  std::vector<std::string> rows;
  for (const auto& [member, error, services] : ask_for_services(c)) {
    if (!error.empty()) {
      c.warnings()(fmt::format("the services of {} are unknown: {}", member, error));
      c.exit_code = 1;
    }
    for (const auto& one : services) {
      msg::json_object row;
      msg::service_status::fields(one, json::field_writer{row.text("Member", member).writer()});
      rows.push_back(row.take());
    }
  }
  if (auto& output = c.config.output;
      output.print_fields.empty() && (output.format == "table" || output.format == "text"))
    output.print_fields = {"Name", "Member", "State", "Failing", "ConfigRevision", "Error", "ConfigError"};
  c.print(parse_json(msg::json_list(rows), "the services"));
}

bool systemctl(std::vector<std::string> words, int errors) {
  words.insert(words.begin(), "/bin/systemctl");
  pid_t pid = 0;
  if (util::spawn_process(
          {.arguments = std::move(words), .streams = {util::null_stream, util::null_stream, errors}}, pid) !=
      0)
    throw failure{"cannot run systemctl; without systemd, have your init system start `holdfast run NAME`"};
  return util::wait_for_process(pid) == 0;
}

void enable_service(context& c, const std::string& name) {
  const auto unit =
      std::filesystem::path(load_service(service_file(c, name)).definition.run[0]).filename().string() +
      ".service";
  if (!c.config.force && (systemctl({"is-enabled", "--", unit}, util::null_stream) ||
                          systemctl({"is-active", "--", unit}, util::null_stream)))
    throw failure{fmt::format("{0} would run a second copy: run `systemctl disable --now {0}`, or use "
                              "--force if it serves something else",
                              unit)};
  if (!systemctl({"enable", "--now", "holdfast-run@" + name}, util::inherited_stream))
    throw failure{"cannot enable holdfast-run@" + name + ": see the message of systemctl above"};
  *c.out << "enabled holdfast-run@" << name << "; `holdfast services` shows its state\n";
}

} // namespace

void add_service_commands(CLI::App& app, context& c) {
  const auto name = std::make_shared<std::string>();
  auto* services =
      app.add_subcommand("services", "show, check and enable supervised services")->require_subcommand(0, 1);
  services->callback([&c, services] {
    if (services->get_subcommands().empty())
      list_services(c);
  });
  services->add_subcommand("list", "show the services of every member (the default)")->callback([&c] {
    list_services(c);
  });
  services->add_subcommand("check", "check a service file against this host")
      ->callback([&c, name] {
        const auto loaded =
            load_service(name->find_first_of("./") == std::string::npos ? service_file(c, *name)
                                                                        : std::filesystem::path(*name));
        std::ranges::for_each(loaded.definition.warnings, c.warnings());
        const auto program = json::encode(loaded.definition.run);
        const bool active_only = loaded.definition.active_only;
        c.print_result(
            msg::json_object().raw("Run", program).flag("ActiveOnly", active_only).take(),
            fmt::format("runs {} on {}\n", program, active_only ? "the active member" : "every member"));
      })
      ->add_option("service", *name, "a name or a file")
      ->required();
  services->add_subcommand("enable", "check a service, then enable and start holdfast-run@NAME on this host")
      ->callback([&c, name] { enable_service(c, *name); })
      ->add_option("name", *name)
      ->required();
  app.add_subcommand("run", "supervise one service in the foreground, as holdfast-run@NAME does")
      ->callback([&c, name] { run_named_service(c, *name); })
      ->add_option("name", *name, "of a file in /etc/holdfast/services")
      ->required();
}

} // namespace holdfast::cli
