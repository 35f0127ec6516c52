// Ends all earlier tokens of the machine, such as those that the boot port has published, while the agent keeps one.
//
// The file TOKEN_FILE.next exists until that is done. It is empty, or has the machine's next Secret and, after a space, the
// token that is valid with it. That is saved before the Secret changes, so no crash leaves the agent without a token.
// Blocking. Functions throw std::runtime_error.
#pragma once

#include "tools/agent/agent_loop.hpp"

#include <filesystem>

namespace holdfast::agent {

/// For the agent that will use this file.
void schedule_token_rotation(const std::filesystem::path& token_file, bool wanted);

/// Takes the saved token if it has become valid. Call it before any other request.
bool resume_token_rotation(api_client& client, const agent_options& options);

void rotate_token_if_due(api_client& client, const agent_options& options);

} // namespace holdfast::agent
