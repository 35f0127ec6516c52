#include "tools/holdfastd/consensus_limits.hpp"

#include "raft/timing.hpp"
#include "util/process_limits.hpp"

#include <algorithm>

namespace holdfast::daemon {

raft::limits consensus_limits(const settings& from) {
  auto limits = raft::with_timing({}, {"", from.heartbeat, from.election_timeout, from.lease});

  limits.log_memory_bytes = {2U << 20U}; // beyond, followers are served from the disk's cache
  // A piece is read by the log's writer, encrypted by the event loop and synced by whoever gets it, in one go
  // each: writes wait behind it. So few are under way at once, and bulk_pace says how soon the next one goes.
  constexpr raft::byte_count piece{256U << 10U};
  limits.snapshot_chunk_bytes = piece;
  limits.max_disk_read_bytes = piece;
  limits.max_append_bytes = piece;
  limits.max_inflight_bytes = {2U << 20U};
  limits.max_uncommitted_bytes = {
      std::clamp(util::usable_memory() / 16, 2 * limits.max_entry_bytes.value, limits.max_uncommitted_bytes.value)};
  return limits;
}

} // namespace holdfast::daemon
