// Starts, reloads, restarts and stops the program of one service.
#pragma once

#include "tools/runner/service_context.hpp"

namespace holdfast::cli {

/// Returns after a caught signal, once the program has stopped.
void supervise_program(service_context& service);

} // namespace holdfast::cli
