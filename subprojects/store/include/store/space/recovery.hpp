// What a member does when it is too small for the data, and how it returns. Sizes are in bytes. Pure.
//
// It stores entries for as long as it safely can, because a majority may need it. Once it has stopped, the log may lead through
// more data than it can hold. So it waits until the data fits, and then asks for a snapshot from after that moment.
#pragma once

#include "store/space/members.hpp"

namespace holdfast::space {

/// One member's place in its cluster.
struct standing {
  capacity has{unlimited, unlimited};
  capacity needed{};                 ///< for the newest usage that it knows
  std::uint64_t limit = unlimited;   ///< of the cluster
  std::uint64_t ceiling = unlimited; ///< see memory_ceiling()
  std::uint64_t stored = 0;          ///< data and history in its own store
  std::uint64_t too_small_at = 0;    ///< the last log index at which it was too small
  bool others_suffice = false;       ///< a majority of the voters responds and stores writes without it
  bool snapshot_blocked = false;     ///< its disk is low, and has no room for the snapshot that would free it
  bool snapshot_declined = false;    ///< the last one that it was offered

  [[nodiscard]] bool is_too_small() const { return !holds(has, needed); }
};

/// A majority that needs this member must then accept only deletions.
[[nodiscard]] bool is_low_on_memory(const standing& own);
/// It must then apply no further entries, not even those of its own log after a start.
[[nodiscard]] bool is_out_of_memory(const standing& own);
/// Whether a follower must take no further entries.
[[nodiscard]] bool suspends_replication(const standing& own);

struct offered_snapshot {
  std::uint64_t index = 0;
  std::uint64_t bytes = 0;
  std::uint64_t disk_free = 0; ///< of the receiver, with the part that it has received
};

enum class snapshot_verdict : std::uint8_t {
  decline,
  receive,
  /// A majority without the receiver holds all that the snapshot covers, or it would not have been offered.
  discard_log_first,
};
[[nodiscard]] snapshot_verdict judge_snapshot(const standing& own, const offered_snapshot& offer);

} // namespace holdfast::space
