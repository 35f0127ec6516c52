// What a member tells the others of its own health, and what is known of theirs. The consensus actor keeps both and
// decides by them who may be active; findings and the console show them.
//
// A digest is the body of a frame between members, sent twice a second and at every change. Fields as in util/wire.hpp:
//
//   u8    version (2). Version 1 ends after the flags, and its readers skip the rest
//   u8    flags: bit 0 fit, 1 draining, 2 holding, 3 cannot_serve, 4 low_space, 5 unheard follows, 6 parts follow,
//         7 services follow
//   u8    illness, and
//   u8    leaves_for: the position in move_causes; an unknown number counts as none
//   u16   signs
//   u32   sync_p99_us
//   u32   loop_late_us
//   u64   disk_free
//   u64   disk_size
//   u32   crashes
//   u64   unreached_term
//   u64   wall_us, stamp_us, echo_us, held_us (clock_exchange)
//   text  version, at most 32 printable characters
//   u64   unheard, only with flag 5
//   u32   faults, and
//   u32   unstable, only with flag 6
//   u32   services: defined, single and running (service_counts), only with flag 7
//   u64   capacity: memory and disk, only if known
//   u64   stored: data, history and index, and
//   u64   wants_snapshot_after, only after a capacity and from release 0.6.0 on
//
// A later version may add bytes behind these; they are skipped. The codec is pure and fuzzed.
// Requirements: C-22.
#pragma once

#include "store/duty_types.hpp"
#include "store/service_status.hpp"
#include "store/space/capacity.hpp"

#ifndef HOLDFAST_NO_TRANSITIVE_TABLES
#include "store/duties.hpp"
#endif

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::msg {

/// Why a member gives the active role away: the health rules (docs/operate/failover.md); it is drained; a person or a stop asked
/// for it; it has no room for files, or lacks some; its daemon keeps ending; another member has a higher priority.
inline constexpr std::array<std::string_view, 21> move_causes = {
    "",    "R1",  "R2",  "R3",    "R4",    "R5",    "R6",      "R7",       "R8", "R9",
    "R10", "R11", "R12", "drain", "asked", "files", "crashes", "priority", "R13", "R14", "R15"};
/// The cause of a change of the active member that the one before did not announce: it died, or was cut off.
inline constexpr std::string_view cause_lost = "lost";
inline constexpr unsigned rule_count = 15;

/// 1 to 15 for "R1" to "R15"; 0 for everything else.
[[nodiscard]] unsigned rule_number(std::string_view cause);
/// The inverse; empty for 0.
[[nodiscard]] std::string_view rule_name(unsigned rule);

struct member_digest {
  bool fit = false;               ///< it can carry the virtual address
  bool draining = false;          ///< somebody asked that it is no candidate for the active role
  std::uint32_t sync_p99_us = 0;  ///< of the syncs of its log in the last ten seconds
  std::uint32_t loop_late_us = 0; ///< the most that its event loop was late in the last second
  std::uint64_t disk_free = 0;    ///< bytes, on the file system of its log
  std::uint64_t disk_size = 0;    ///< bytes; 0: not known
  std::uint32_t crashes = 0;      ///< how often its daemon ended by itself in the last ten minutes
  std::string version;            ///< of the program that runs; empty: not known
  std::string illness;       ///< the rule (R1 to R15) that would move the active role off it; empty: none
  bool cannot_serve = false; ///< the illness is one with which it serves nobody
  std::uint16_t signs = 0;   ///< bit N: it shows the sign of rule N, perhaps not for long enough yet
  bool holding = false;      ///< the virtual address is on it
  std::string leaves_for;    ///< one of move_causes, for five seconds after it began to give the role away
  std::uint64_t unreached_term =
      0;                     ///< it hears the active member of this term, and its calls there fail; 0: no
  bool fit_alone = false;    ///< a digest of version 1: nothing but `fit` is known
  bool low_space = false;    ///< its log has room only for deletions, or none
  std::uint64_t unheard = 0; ///< bit N: it does not hear member N of the configuration
  part_set faults;           ///< empty from releases before 0.4.0; see faulty_parts()
  part_set unstable;         ///< parts that work now, but were faulty or crashed repeatedly just before
  std::optional<service_counts> services{}; ///< nothing from releases before 0.4.0
  space::capacity capacity{};
  space::usage stored{};
  std::uint64_t wants_snapshot_after = 0; ///< it can return only by a snapshot with a higher index; 0: it needs none
  bool operator==(const member_digest&) const = default;

  /// `faults`, or what the other fields say about them.
  [[nodiscard]] part_set faulty_parts() const;
  [[nodiscard]] duty_set duties() const { return duty_table::remaining(faulty_parts()); }

  [[nodiscard]] bool shows(unsigned rule) const { return (signs >> rule & 1U) != 0; }
};

/// What two members need to compare their clocks, as in RFC 5905 §8. All are microseconds.
struct clock_exchange {
  std::uint64_t wall_us = 0;  ///< the sender's time of day
  std::uint64_t stamp_us = 0; ///< the sender's steady clock
  std::uint64_t echo_us = 0;  ///< the last stamp that the sender had from the receiver; 0: none
  std::uint64_t held_us = 0;  ///< since that one arrived
  bool operator==(const clock_exchange&) const = default;
};

struct digest_frame {
  member_digest digest;
  clock_exchange clocks;
  bool operator==(const digest_frame&) const = default;
};

[[nodiscard]] std::string encode_digest(const digest_frame& frame);
/// Nothing when it is too short, malformed or of version 0.
[[nodiscard]] std::optional<digest_frame> decode_digest(std::string_view bytes);

/// Another member's newest digest.
struct heard_digest {
  std::string id; ///< the raft id, as in consensus_status::members before the cluster puts ConsensusIDs there
  member_digest digest;
  std::int64_t age_ms = 0;
  std::int64_t clock_offset_us = 0; ///< its wall clock minus the one here
  std::int64_t clock_error_us = -1; ///< the offset is right within this; negative: not measured
};

} // namespace holdfast::msg
