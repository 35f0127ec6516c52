// How often this node was started, as its own disk has it: raft/starts, one number, written whole at each
// start. The cluster keeps the number in the member's record. A disk that has no more than that was rolled
// back in place, with all that marks a copy (a snapshot of a virtual machine). Blocking.
#pragma once

#include "nodefiles/state_file.hpp"

#include <cstdint>
#include <string>

namespace holdfast::cluster {

/// Counts this start, durably, and returns its number; the first one is 1. A file that cannot be read counts
/// as none.
[[nodiscard]] std::uint64_t count_start(wal::file_system& files, const std::string& root, io_error& error);
/// After a roll-back: this start is number `starts`.
[[nodiscard]] io_error save_start_count(wal::file_system& files, const std::string& root,
                                        std::uint64_t starts);

} // namespace holdfast::cluster
