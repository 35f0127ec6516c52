// Tries what a permission or a remedy must not take from the clients. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/workload/timeline.hpp"

namespace holdfast::chaos {

/// Tries a write, the virtual IP and the uploaded files, each until it works or `limit` has passed. Returns the first that
/// does not work, or nothing.
asio::awaitable<std::string> lost_service(cluster& on, const run_record& record, milliseconds limit);

} // namespace holdfast::chaos
