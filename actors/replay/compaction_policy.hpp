// When to cut the log. The leader asks and proposes a compact entry; every member then cuts at that entry's
// index, so files stay equal (WAL-05). The rule scales by itself: the log must be both above a floor and
// larger than the last snapshot, so the work of writing snapshots stays a bounded share of the work of writing the log. A log of
// large values replays quickly, and may grow to several times that size. The two upper limits grow with a large state too.
// Secrets that stand in old files in the clear are a reason of their own. Pure.
#pragma once

#include "store/space/policy.hpp"

#include <cstdint>

namespace holdfast::replay {

struct compaction_limits {
  std::uint64_t floor_bytes = 64U << 20U; ///< below this never cut for size
  std::uint64_t ratio = 4;                ///< and the cost of replay must exceed this many times the last snapshot
  std::uint64_t max_entries = 1'000'000;  ///< or it holds this many entries: replay time is bounded too
  std::uint64_t hard_bytes = 1U << 30U;   ///< above this cut even if an active follower then needs a snapshot
  std::uint64_t trailing_entries = 10'000; ///< a follower this little behind the cut is still waited for
  std::uint64_t hard_ratio = 2;            ///< hard_bytes is at least so many times the last snapshot
  std::uint64_t bytes_an_entry = 512;      ///< max_entries is at least one for so many bytes of it
  std::uint64_t bytes_a_change = 1024;     ///< of log that take as long to replay as one changed record
};

/// What the log and the members look like; bytes and entries count from the last base on.
struct log_facts {
  std::uint64_t log_bytes = 0;
  std::uint64_t log_entries = 0;
  std::uint64_t last_snapshot_bytes = 0;
  std::uint64_t applied_index = 0;
  /// Lowest durable index of the members that answer; alone: applied_index.
  std::uint64_t slowest_active_match = 0;
  bool cut_pending = false;         ///< a compact entry is proposed or its base is still being written
  bool snapshot_being_sent = false; ///< a member is being fed the current base
  bool clear_texts_due = false;     ///< the log's files hold secrets in the clear, and have for long enough
  std::uint64_t rebuilt_bytes = 0;  ///< the part of log_bytes that stands for work, and is not on disk
  std::uint64_t next_snapshot_bytes = 0; ///< an upper bound
  std::uint64_t wal_bytes = 0;           ///< of both generations
  space::capacity room{space::unlimited, space::unlimited}; ///< see space::log_room
  space::capacity smallest = room;
  bool snapshot_wanted = false; ///< a member can return only by a newer snapshot than the one on offer
  bool idle = false; ///< hardly anything was written for some seconds
  std::uint64_t pending_snapshot_bytes = 0; ///< next_snapshot_bytes at the pending cut; 0 until that is applied
  std::uint64_t log_changes = 0;            ///< records that the log's entries have changed

  [[nodiscard]] std::uint64_t written_bytes() const { return log_bytes - rebuilt_bytes; }
  /// Of written_bytes().
  [[nodiscard]] std::uint64_t allowance() const;
};

enum class compaction_decision : std::uint8_t {
  wait,
  cut_for_size,
  cut_for_entries,
  cut_for_hard_limit,
  cut_for_clear_texts,
  cut_for_space,
};

[[nodiscard]] compaction_decision decide_compaction(const log_facts& facts,
                                                    const compaction_limits& limits = {});

} // namespace holdfast::replay
