// holdfast services and holdfast run.
#include "tools/holdfast/services/service_commands.hpp"
#include "tools/holdfast/services/service_reports.hpp"
#include "tools/runner/service_order.hpp"
#include "tools/runner/service_runner.hpp"
#include "util/json_fields.hpp"
#include "util/process.hpp"
#include "util/shell_word.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace holdfast::cli {

namespace {

cluster::service_paths local_service_paths(const context& c) {
  const auto root = c.env("RS_SERVICES_ROOT");
  return {std::filesystem::absolute(root.empty() ? "/" : root)};
}

std::filesystem::path service_path(const context& c, const std::string& name) {
  if (!cluster::is_service_name(name))
    throw failure{"invalid service name '" + name + "': use up to 64 letters, digits, '-' and '_'"};
  return local_service_paths(c).definition(name);
}

/// The daemon expects a runner for every NAME.yaml, and moves the active role away if there is none.
std::filesystem::path disabled_path(const std::filesystem::path& file) {
  return file.string() + ".disabled";
}

/// Runs `action` with the file under its new name, and takes the renaming back if that fails.
void with_renamed(const std::filesystem::path& from, const std::filesystem::path& to,
                  const std::function<void()>& action) {
  std::filesystem::rename(from, to);
  try {
    action();
  } catch (const std::exception&) {
    std::filesystem::rename(to, from);
    throw;
  }
}

std::filesystem::path service_file(const context& c, const std::string& name) {
  auto file = service_path(c, name);
  if (!std::filesystem::exists(file) && std::filesystem::exists(disabled_path(file)))
    throw failure{"the service " + name + " is disabled: run `holdfast services enable " + name + "`"};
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

void enable_unit(context& c, const std::string& name) {
  const auto unit =
      std::filesystem::path(load_service(service_file(c, name)).definition.run[0]).filename().string() +
      ".service";
  if (!c.config.force && (systemctl({"is-enabled", "--", unit}, util::null_stream) ||
                          systemctl({"is-active", "--", unit}, util::null_stream)))
    throw failure{fmt::format("{0} would run a second copy: run `systemctl disable --now {1}`, or use "
                              "--force if it serves something else",
                              unit, util::shell_operand(unit))};
  if (!systemctl({"enable", "--now", "holdfast-run@" + name}, util::inherited_stream))
    throw failure{"cannot enable holdfast-run@" + name + ": see the message of systemctl above"};
  *c.out << "enabled holdfast-run@" << name << "; `holdfast services` shows its state\n";
}

void enable_service(context& c, const std::string& name) {
  const auto file = service_path(c, name);
  if (std::filesystem::exists(file) || !std::filesystem::exists(disabled_path(file)))
    return enable_unit(c, name);
  with_renamed(disabled_path(file), file, [&] { enable_unit(c, name); });
}

void disable_service(context& c, const std::string& name, bool if_exists) {
  const auto file = service_path(c, name);
  const auto unit = "holdfast-run@" + name;
  const bool has_file = std::filesystem::exists(file);
  if (!has_file && !systemctl({"is-enabled", "--", unit}, util::null_stream) &&
      !systemctl({"is-active", "--", unit}, util::null_stream) &&
      !std::filesystem::exists(disabled_path(file)) && !if_exists)
    throw failure{"there is no service " + name + " on this host: `holdfast services` lists them"};
  for (const auto& [other, service] : read_service_files(file.parent_path()))
    if (other != name && std::ranges::count(service.after, name) > 0 && !c.config.force)
      throw failure{fmt::format("{0} starts only after {1}: disable {0} first, or use --force", other, name)};
  const auto stop = [&unit] {
    if (!systemctl({"disable", "--now", unit}, util::inherited_stream))
      throw failure{"cannot disable " + unit + ": see the message of systemctl above"};
  };
  if (has_file)
    with_renamed(file, disabled_path(file), stop);
  else
    stop();
  *c.out << (has_file ? fmt::format("disabled {}; its file is now {}\n", unit, disabled_path(file).string())
                      : unit + " is disabled\n");
}

} // namespace

void add_service_commands(CLI::App& app, context& c) {
  const auto name = std::make_shared<std::string>();
  auto* services = app.add_subcommand("services", "show, check, enable and disable supervised services")
                       ->require_subcommand(0, 1);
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
  auto* disable = services->add_subcommand(
      "disable",
      "stop and disable holdfast-run@NAME on this host, and rename its file to NAME.yaml.disabled");
  disable->add_option("name", *name)->required();
  const auto* lenient = disable->add_flag("--if-exists")->description("succeed if there is no such service");
  disable->callback([&c, name, lenient] { disable_service(c, *name, lenient->as<bool>()); });
  app.add_subcommand("run", "supervise one service in the foreground, as holdfast-run@NAME does")
      ->callback([&c, name] { run_named_service(c, *name); })
      ->add_option("name", *name, "of a file in /etc/holdfast/services")
      ->required();
}

} // namespace holdfast::cli
