// Digests by which two simulated runs can be compared.
#pragma once

#include "tools/chaos/simulation/world.hpp"

#include <filesystem>
#include <string>

namespace holdfast::chaos::simulation {

/// One line of the report. It covers the schedule, the clients' history, and the wal/ of every member in `folder`.
[[nodiscard]] std::string fingerprint(const world& all, const std::string& history,
                                      const std::filesystem::path& folder);

} // namespace holdfast::chaos::simulation
