// Keeps `holdfast apply` from giving one server two machines, as a renamed machine in a file would. Blocking.
#pragma once

#include "tools/holdfast/apply/apply_run.hpp"

namespace holdfast::cli {

/// Fails each item that would get a hardware address which another machine has after the run. Throws failure.
void refuse_shared_hardware_addresses(session& server, std::vector<apply_item>& items);

} // namespace holdfast::cli
