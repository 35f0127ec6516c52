// Moves members between the previous daemon and the one under test. Loop thread only.
#pragma once

#include "tools/chaos/checks/judge.hpp"
#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

/// Those of `whom` that run the other daemon, the active one last.
asio::awaitable<std::vector<member*>> upgrade_order(cluster& of, std::vector<member*> whom, bool upgrades);

// These two return why it did not work, or nothing.

/// Starts a stopped member, and waits until it is ready.
asio::awaitable<std::string> start_on_release(cluster& of, member& one, bool upgraded);
asio::awaitable<std::string> finish_cluster_upgrade(cluster& of);

/// The second word of `PROGRAM --version`. It blocks.
[[nodiscard]] std::string version_of(const std::string& daemon);
/// Says what was rehearsed. A step that fails has ended the run.
[[nodiscard]] check_result judge_upgrade(const scenario& what, const run_record& run,
                                         const std::string& previous_version, const std::string& version);

} // namespace holdfast::chaos
