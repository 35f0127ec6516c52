#include "tools/agent/commands.hpp"

#include "tools/agent/host.hpp"
#include "tools/agent/inventory.hpp"
#include "tools/agent/setup.hpp"

#include <CLI/CLI.hpp>

namespace holdfast::agent {
namespace {

struct invocation {
  program host;
  agent_options options{};
  std::string root = "/";
  std::string address{};
  erase_request erasure{};

  [[nodiscard]] api_client client(bool needs_machine = true) const {
    const auto& uuid = options.machine;
    if (needs_machine &&
        (uuid.size() != 36 || uuid.find_first_not_of("0123456789abcdefABCDEF-") != std::string::npos))
      throw std::runtime_error("the agent needs its machine's UUID as --machine or RS_UUID: get it with "
                               "`holdfast machines show NAME -F summary -J Uuid`");
    auto server = host.server();
    if (!options.token_file.empty())
      server.token = read_token(options.token_file);
    catch_stop_signals();
    return api_client(std::move(server));
  }

  /// For commands that a person or a script waits for.
  [[nodiscard]] api_client impatient_client(bool needs_machine = true) const {
    auto out = client(needs_machine);
    out.give_up_after(std::chrono::seconds(20));
    return out;
  }

  void run() {
    std::ranges::transform(options.machine, options.machine.begin(),
                           [](unsigned char c) { return std::tolower(c); });
    auto cluster = client();
    try {
      host.set_exit_status(run_agent(cluster, options));
    } catch (const stopped&) {
      report("stopped");
    }
  }
};

void add_disk_commands(CLI::App& app, const std::shared_ptr<invocation>& call) {
  app.add_subcommand("disks", "list this host's disks, and whether they hold data")->callback([call] {
    for (const auto& one : local_disks())
      call->host.print_line(one.name + ' ' + one.device + ' ' + std::to_string(one.bytes >> 20U) +
                            (one.removable ? " removable" : " fixed") +
                            (one.has_data ? " data " : " empty ") + one.model);
  });

  auto* use = app.add_subcommand("use-order", "use up the order to erase a disk; prints its ID, or fails");
  use->add_option("disk", call->erasure.disk, "the disk that the installer is about to erase")->required();
  use->add_option("--label", call->erasure.label, "the ID of the disk's partition table");
  use->add_flag("--unfinished", call->erasure.unfinished, "nobody has used the system on the disk");
  use->add_flag("--guessed", call->erasure.guessed,
                "nobody has named the disk, so fail if another is missing");
  use->add_option("--param", call->erasure.param,
                  "NAME=VALUE that has chosen the disk; fail if it has changed");
  use->callback([call] {
    auto cluster = call->client(); // an unknown outcome could waste the order, so it waits for the cluster
    call->host.print_line(use_order(cluster, call->options.machine, call->erasure));
  });
}

} // namespace

void add_commands(CLI::App& app, program host) {
  const auto call = std::make_shared<invocation>(invocation{std::move(host)});
  auto& options = call->options;
  app.fallthrough();
  app.require_subcommand(0, 1);
  app.add_option("--machine", options.machine, "the machine's UUID")->envname("RS_UUID");
  app.add_option("--bootenv", options.boot_env, "the bootenv that is running; default: the machine's")
      ->envname("RS_BOOTENV");
  app.add_option("--context", options.context, "run the jobs of this context")->envname("RS_CONTEXT");
  app.add_option("--token-file", options.token_file, "read the token from this file, and renew it there");
  app.add_option("--state-dir", options.state_directory, "for its state and the tasks' directories")
      ->capture_default_str();
  app.add_flag("--rewind", options.rewind, "begin with the first task of this bootenv");
  app.add_flag("--oneshot", options.oneshot, "exit when no task can run; with 1 after a failed one");
  app.add_flag("--skip-power", options.skip_power, "exit instead of rebooting or powering off");
  app.add_flag("--inventory", options.reports_inventory,
               "report this host's hardware, and exit if the machine is another server")
      ->envname("RS_INVENTORY");
  app.callback([call, &app] {
    if (app.get_subcommands().empty())
      call->run();
  });

  auto* install = app.add_subcommand("install", "install and start the agent as a systemd unit");
  install->add_option("--root", call->root, "install into the system that is mounted here")
      ->check(CLI::ExistingDirectory);
  install->add_flag("--revoke-at-start", options.revokes_at_start,
                    "end all earlier tokens of the machine when the installed agent first starts");
  install->callback([call] {
    if (call->options.rewind || call->options.oneshot)
      throw std::runtime_error(
          "--rewind and --oneshot apply to one run of the agent, not to its unit: omit them");
    auto cluster = call->impatient_client();
    install_service(cluster, call->options, call->root, call->host.standalone);
  });

  auto* enroll = app.add_subcommand("register", "create a machine with a discovery token; prints its UUID");
  enroll->add_option("mac", call->address, "the hardware address from which it boots")->required();
  enroll->callback([call] {
    auto cluster = call->impatient_client(false);
    call->host.print_line(register_machine(cluster, call->address));
  });

  app.add_subcommand("revoke", "end all tokens of the machine, including this one")->callback([call] {
    auto cluster = call->impatient_client();
    revoke_tokens(cluster, call->options.machine);
  });
  add_disk_commands(app, call);
}

} // namespace holdfast::agent
