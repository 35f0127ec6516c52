// Follows one machine and runs its jobs.
//
// The state directory holds `agent.lock`, `runner/` and `agent.json`, which has the fields of saved_state:
//   {"BootID", "BootEnv", "Announced", "Power", "RebootedFor"}
#pragma once

#include "tools/agent/api_client.hpp"

namespace holdfast::agent {

struct agent_options {
  std::string machine{}; ///< its UUID
  std::string
      boot_env{}; ///< the one that is running; empty: the machine's at the agent's first start after a boot
  std::string context{};
  std::string state_directory = "/var/lib/holdfast-agent";
  std::string token_file{}; ///< rewritten when the token is renewed; empty: it is not renewed
  bool rewind = false;
  bool oneshot = false;
  bool skip_power = false;
  bool reports_inventory = false;
  bool revokes_at_start = false; ///< for `install`
};

/// Returns the exit status. Throws std::runtime_error.
int run_agent(api_client& client, const agent_options& options);

[[nodiscard]] bool is_installation_held(const json::value& machine);
/// The agent would reboot its host out of a misspelled one. Throws std::runtime_error.
void check_boot_env(api_client& client, const std::string& name);
/// The file holds the token alone, or the JSON that `machines token` prints. Throws std::runtime_error.
[[nodiscard]] std::string read_token(const std::string& file);
/// A token of the machine that lasts three years.
[[nodiscard]] response request_token(api_client& client, const std::string& machine);

} // namespace holdfast::agent
