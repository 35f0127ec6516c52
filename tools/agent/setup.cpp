#include "tools/agent/setup.hpp"

#include "tools/agent/embedded_files.hpp"
#include "tools/agent/host.hpp"
#include "tools/agent/inventory.hpp"
#include "tools/agent/rules.hpp"
#include "tools/agent/token_rotation.hpp"
#include "util/http_status.hpp"
#include "util/shell_word.hpp"

#include <sys/utsname.h>

#include <algorithm>

namespace holdfast::agent {
namespace {

/// In double quotes, for systemd's EnvironmentFile and for a shell.
std::string setting(const std::string& name, const std::string& value) {
  std::string out = name + "=\"";
  for (const char c : value)
    out.append(std::string_view("\"\\$`").find(c) == std::string_view::npos ? "" : "\\").push_back(c);
  return out + "\"\n";
}

/// For a unit's command line.
std::string plain_path(const std::string& path) {
  if (path.find_first_of(" \t\n\"'\\%$") != std::string::npos)
    throw std::runtime_error("a unit cannot name " + path + ": choose a path without special characters");
  return path;
}

/// Returns the start of the unit's command line.
std::string install_program(const std::filesystem::path& root, bool standalone) {
  if (standalone) {
    replace_text(root / "usr/local/sbin/holdfast-agent", read_text("/proc/self/exe"), 0755);
    return "/usr/local/sbin/holdfast-agent";
  }
  const auto own = std::filesystem::read_symlink("/proc/self/exe");
  // A link such as /usr/local/bin/holdfast outlasts an upgrade of the tarball that it points into.
  std::error_code absent;
  const auto path = std::filesystem::equivalent(own, "/usr/local/bin/holdfast", absent)
                        ? "/usr/local/bin/holdfast"
                        : own.string();
  if (!std::filesystem::exists(std::filesystem::symlink_status(root / path.substr(1))))
    throw std::runtime_error(root.string() + " has no " + path +
                             ": install the package there, or use the program " +
                             "holdfast-agent from the boot port, which copies itself");
  return plain_path(path) + " agent";
}

} // namespace

void install_service(api_client& client, const agent_options& options, const std::string& root_text,
                     bool standalone) {
  const auto machine = client.get("machines/" + options.machine);
  check_boot_env(client, options.boot_env);
  const auto token = json::string_at(document_of(request_token(client, options.machine)), "Token");
  const auto current = json::string_at(machine, "BootEnv");
  // Only a system on a disk keeps a unit.
  const auto boot_env =
      options.boot_env.empty() || is_installer(options.boot_env) ? "local" : options.boot_env;
  if (current != boot_env && !is_installation_held(machine) && options.boot_env.empty() &&
      options.context.empty())
    throw std::runtime_error(
        "the machine's bootenv is " + current + ", and the agent would reboot it into that. To " +
        "keep this system, run: holdfast machines update " + util::shell_word(options.machine) +
        R"( '{"Workflow": "", "Stage": "local"}' --force. Otherwise name the running bootenv with --bootenv)");
  const auto root = std::filesystem::absolute(root_text);
  const auto state = plain_path(std::filesystem::absolute(options.state_directory));
  const auto command = install_program(root, standalone) + (options.skip_power ? " --skip-power" : "") +
                       (state == agent_options().state_directory ? "" : " --state-dir " + state);
  const auto& server = client.options();
  std::string endpoints;
  for (const auto& url : server.endpoints)
    endpoints.append(endpoints.empty() ? "" : " ").append(url);
  const auto settings = setting("RS_ENDPOINTS", endpoints) + setting("RS_UUID", options.machine) +
                        setting("RS_BOOTENV", boot_env) + setting("RS_CONTEXT", options.context) +
                        setting("RS_CA", "/etc/holdfast-agent/ca.crt") + setting("RS_INVENTORY", "true");
  replace_text(root / "etc/holdfast-agent/ca.crt", read_text(server.trust.ca_file), 0644);
  replace_text(root / "etc/holdfast-agent/token", token + '\n', 0600);
  schedule_token_rotation(root / "etc/holdfast-agent/token", options.revokes_at_start);
  replace_text(root / "etc/holdfast-agent/settings", settings, 0644);
  std::string unit(service_unit());
  constexpr std::string_view placeholder = "@PROGRAM@";
  unit.replace(unit.find(placeholder), placeholder.size(), command);
  replace_text(root / "etc/systemd/system/holdfast-agent.service", unit, 0644);
  const auto link = root / "etc/systemd/system/multi-user.target.wants/holdfast-agent.service";
  std::filesystem::create_directories(link.parent_path());
  if (!std::filesystem::is_symlink(link))
    std::filesystem::create_symlink("/etc/systemd/system/holdfast-agent.service", link);
  // Within a task, a new agent would take the running job for an interrupted one.
  if (!std::filesystem::equivalent(root, "/") || !std::filesystem::exists("/run/systemd/system") ||
      std::getenv("RS_TASK_DIR") != nullptr)
    return report("the unit holdfast-agent is installed, and starts at the next boot");
  run_command({"systemctl", "daemon-reload"});
  run_command({"systemctl", "restart", "holdfast-agent"});
  report("the unit holdfast-agent is installed and started");
}

std::string register_machine(api_client& client, std::string address) {
  std::ranges::transform(address, address.begin(),
                         [](unsigned char c) { return c == '-' ? ':' : std::tolower(c); });
  auto name = address;
  std::erase(name, ':');
  if (address.size() != 17 || name.size() != 12 ||
      name.find_first_not_of("0123456789abcdef") != std::string::npos)
    throw std::runtime_error(address + " is not a hardware address such as 52:54:00:12:34:56");
  name.insert(0, "m-");
  auto ports = physical_ports(address);
  if (std::erase(ports, address) == 0) { // the caller registers another host
    ports = {address};
  } else {
    ports.insert(ports.begin(), address);
    if (const auto known = client.send({"POST", "inventory", "{" + inventory_fields(ports) + "}"});
        known.ok()) {
      const auto machine = document_of(known);
      report("this server is known as " + json::string_at(machine, "Name"));
      return json::string_at(machine, "Uuid");
    }
  }
  utsname system{};
  ::uname(&system);
  const auto* architecture = std::string_view(system.machine) == "aarch64" ? "arm64" : "amd64";
  const auto create = [&](const std::vector<std::string>& addresses) {
    return client.send({"POST", "machines",
                        R"({"Name":")" + name + R"(","HardwareAddrs":)" + json_texts(addresses) +
                            R"(,"Arch":")" + architecture + R"("})"});
  };
  auto reply = create(ports);
  if (reply.status == http_status::forbidden && ports.size() > 1) // a card has come from another machine
    reply = create({address});
  if (!reply.ok()) // an earlier call may have created it
    if (const auto found = client.send({"GET", "machines/Name:" + name});
        found.ok() && found.body.find('"' + address + '"') != std::string::npos)
      reply = found;
  const auto machine = document_of(reply);
  report("this machine is registered as " + name);
  return json::string_at(machine, "Uuid");
}

void revoke_tokens(api_client& client, const std::string& machine) {
  const auto path = "machines/" + machine;
  std::ignore = client.get(path); // from here on, a refused token means that it has been revoked
  try {
    api_client fresh(client.options()); // which takes the first refusal for final
    std::ignore = document_of(fresh.patch(path, {{"add", "/Secret", json::quoted(random_id())}}));
  } catch (const token_refused&) {
    report("the token has ended, so an earlier attempt has succeeded");
  }
}

} // namespace holdfast::agent
