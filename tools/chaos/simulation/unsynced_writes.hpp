// A power cut in the simulation. It loses the content of writes that no sync has covered. Names, links and truncations always survive.
#pragma once

#include <cstdint>
#include <filesystem>

namespace holdfast::chaos::simulation {

/// For each file below `root`, the seed decides whether it loses all of its unsynced writes, the last ones, or some sectors. What
/// remains is durable. `records` is a file of write_record. No process of the host may be running. Returns the number of writes
/// that were lost in whole or part.
std::size_t lose_unsynced_writes(const std::filesystem::path& records, unsigned host,
                                 const std::filesystem::path& root, std::uint64_t seed);

} // namespace holdfast::chaos::simulation
