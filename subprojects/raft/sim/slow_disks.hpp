// Runs in which disks are slow but work, with an oracle for liveness: the leader and its lease stay, writes
// keep committing, and slow survivors elect a leader. The usual invariants are checked as well.
#pragma once

#include "sim/clients.hpp"

namespace holdfast::raft::sim {

/// Three or five voters on a reliable network, with patient clients.
[[nodiscard]] options slow_disk_options(std::uint64_t seed, const timing* preset);

/// Gives each disk syncs of 0.3 to 4 s: the same on all, a different one on each, or varying from sync to sync.
void slow_down_disks(world& in);

/// Throws a violation if the cluster does not serve as it should.
void run_with_slow_disks(world& in, clients& load);

} // namespace holdfast::raft::sim
