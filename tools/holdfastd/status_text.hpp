// The line that `systemctl status` shows. Pure; any thread.
// Requirements: C-31.
#pragma once

#include "messages/actors.hpp"
#include "messages/installed_program.hpp"
#include "messages/node_status.hpp"

#include <string>

namespace holdfast::daemon {

/// "active, 3 of 3, 1 may fail": this node's role, the voters that it is linked with, and how many more of them may go.
[[nodiscard]] std::string status_text(const msg::node_status& node,
                                      const std::optional<msg::consensus_status>& consensus,
                                      const msg::installed_program& installed);

} // namespace holdfast::daemon
