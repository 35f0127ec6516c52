// The line that `systemctl status` shows. Pure; any thread.
// Requirements: C-31.
#pragma once

#include "messages/actors.hpp"
#include "messages/installed_program.hpp"
#include "store/standby_records.hpp"

#include <string>

namespace holdfast::daemon {

/// "active, 3 of 3, 1 may fail": this node's role, the voters that it is linked with, and how many more of them may go.
/// `member`: the node is in a cluster.
[[nodiscard]] std::string status_text(const msg::consensus_status& status, bool member,
                                      const msg::standby_place& place,
                                      const msg::installed_program& installed);

} // namespace holdfast::daemon
