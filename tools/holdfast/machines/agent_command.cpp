#include "tools/holdfast/machines/machine_commands.hpp"

#include "tools/agent/commands.hpp"
#include "util/json_text.hpp"

namespace holdfast::cli {

void add_agent_command(CLI::App& app, context& c) {
  const auto server = [&c] {
    if (c.config.insecure)
      throw failure{"the agent runs what the server sends, so it always verifies the certificate: replace "
                    "--insecure by --ca"};
    if (!c.config.fingerprints.empty())
      throw failure{"the agent verifies the server only against a CA: replace --fingerprint and "
                    "RS_FINGERPRINT by --ca"};
    return agent::server_options{c.config.endpoints, c.config.token, {c.config.ca_file}};
  };
  agent::add_commands(*app.add_subcommand("agent", "run the jobs of the machine on which it is started"),
                      {.server = server,
                       .print_line = [&c](const std::string& line) { c.print_text(line, "\n"); },
                       .set_exit_status = [&c](int status) { c.exit_code = status; }});
}

} // namespace holdfast::cli
