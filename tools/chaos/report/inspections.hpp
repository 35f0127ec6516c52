// Keeps the inspection of every member's actors with a failed run.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

/// Writes inspection-MOMENT-N.json for each member that runs, unless that file exists.
asio::awaitable<void> save_inspections(cluster& members, std::filesystem::path folder, std::string moment);

} // namespace holdfast::chaos
