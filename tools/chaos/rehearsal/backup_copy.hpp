// Starts a cluster from a copy of an operator's backup, without any way to the site that it came from.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

/// Moves this process into a network namespace that has only loopback, and clears the settings with which a daemon would find
/// the host's own node. The process must have one thread. Throws missing_ability.
void isolate_from_site(const std::filesystem::path& run_folder);

/// Restores the backup as the data of the first member, before the cluster forms, and gives `rocketskates` the default password.
/// Returns what was restored, with the warnings about it. Throws std::runtime_error.
asio::awaitable<std::string> restore_backup(cluster& into, std::string backup, std::string recovery_key);

} // namespace holdfast::chaos
