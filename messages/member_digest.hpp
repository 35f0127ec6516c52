// What a member tells the others of its own health, and what is known of theirs. The consensus actor keeps both and
// decides by them who may be active; findings and the console show them.
// Requirements: C-22.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::msg {

struct member_digest {
  bool fit = false;               ///< it can carry the virtual address
  bool draining = false;          ///< somebody asked that it is no candidate for the active role
  std::uint32_t sync_p99_us = 0;  ///< of the syncs of its log in the last ten seconds
  std::uint32_t loop_late_us = 0; ///< the most that its event loop was late in the last second
  std::uint64_t disk_free = 0;    ///< bytes, on the file system of its log
  std::uint64_t disk_size = 0;    ///< bytes; 0: not known
  std::uint32_t crashes = 0;      ///< how often its daemon ended by itself in the last ten minutes
  std::string version;            ///< of the program that runs; empty: not known
  std::string illness; ///< the rule (R1 to R12) that would move the active role off it; empty: none
};

/// Another member's newest digest.
struct heard_digest {
  std::string id; ///< as in consensus_status::members
  member_digest digest;
  std::int64_t age_ms = 0;
  std::int64_t clock_offset_us = 0; ///< its wall clock minus the one here
  std::int64_t clock_error_us = -1; ///< the offset is right within this; negative: not measured
};

} // namespace holdfast::msg
