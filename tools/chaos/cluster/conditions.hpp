// Conditions of the whole cluster that a step can wait for. Each looks once. Loop thread only.
#pragma once

#include "tools/chaos/cluster/cluster.hpp"

namespace holdfast::chaos {

[[nodiscard]] bool any_is_down(cluster& on);
asio::awaitable<bool> all_serve(cluster& on);
/// True when every member keeps a state on disk, and not only the log since the beginning.
asio::awaitable<bool> all_have_snapshots(cluster& on);
/// True when the active member answers at the virtual address.
asio::awaitable<bool> address_answers(cluster& on);

} // namespace holdfast::chaos
