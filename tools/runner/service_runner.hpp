// `holdfast run`: sets up the directories, the status file and the supervisor of one service.
#pragma once

#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

/// Loads the file of `service.name`, and returns after SIGTERM or SIGINT. Throws if the service cannot be set up.
void run_service(service_context& service);

} // namespace holdfast::cli
