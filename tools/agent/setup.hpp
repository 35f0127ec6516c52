// The agent's commands that prepare a machine. They throw std::runtime_error, and are safe to repeat.
#pragma once

#include "tools/agent/agent_loop.hpp"

namespace holdfast::agent {

/// Writes the unit holdfast-agent and its settings below `root`, enables it, and starts it if systemd is running there.
/// `standalone`: this program is the static file, which is copied; otherwise the unit runs the CLI where it is.
void install_service(api_client& client, const agent_options& options, const std::string& root,
                     bool standalone);

/// Finds the machine of the server that has booted from this port, or creates one with all its ports. Needs a discovery
/// token. Returns the UUID.
[[nodiscard]] std::string register_machine(api_client& client, std::string address);

/// Gives the machine a new Secret, which also ends the client's token.
void revoke_tokens(api_client& client, const std::string& machine);

} // namespace holdfast::agent
