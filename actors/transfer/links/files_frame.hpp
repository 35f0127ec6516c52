// What members tell one another about files: frames of type 8 on the links of consensus, between members whose protocol
// has them, at most 64 KiB each. All are hints: while somebody waits for an answer he repeats his question every second.
//
//   u8  version, 1
//   u8  kind, in the order of the structs below, from 1 on
//   …   fields in their order, as in util/wire.hpp: numbers as varint, flags as u8, ids as 32 raw bytes, text and
//       lists with their length first, optional ones behind a flag
//
// Pure; any thread; fuzzed.
#pragma once

#include "messages/files.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::transfer {

inline constexpr std::size_t most_frame_bytes = std::size_t{64} << 10;
inline constexpr std::size_t most_frame_blobs = 1000;

namespace frames {

/// 1: the sender's own state.
struct state {
  msg::files_state what;
  bool operator==(const state&) const = default;
};
/// 2: the sender receives this upload; copy its bytes while they arrive.
struct offer {
  std::string upload;
  std::string principal;
  std::string prefix;
  std::string key;
  std::optional<std::uint64_t> length;
  std::optional<msg::blob_id> expected;
  bool resumable = false;
  std::string from; ///< raft id of a member that copies it already, to copy from; empty: from the sender
  bool operator==(const offer&) const = default;
};
/// 3: the upload ended; this is its content.
struct whole {
  std::string upload;
  msg::blob what;
  bool operator==(const whole&) const = default;
};
/// 4: synced at the sender, and pinned there for 15 min.
struct held {
  std::vector<msg::blob_id> ids;
  bool operator==(const held&) const = default;
};
/// 5: who holds these? Answered with `held`, as far as it is true.
struct who {
  std::vector<msg::blob_id> ids;
  bool operator==(const who&) const = default;
};
/// 6: the upload is over and came to nothing.
struct drop {
  std::string upload;
  bool operator==(const drop&) const = default;
};
/// 7: your copy of this was wrong: look at it.
struct doubt {
  msg::blob_id id;
  bool operator==(const doubt&) const = default;
};
/// 8: unpack your copy of this archive; what comes out is asked for with `who`.
struct unpack {
  msg::blob archive;
  bool operator==(const unpack&) const = default;
};
/// 9 and 10: measure how long frames wait on the way while bulk bytes travel. The answer repeats the stamp.
struct probe {
  std::uint64_t stamp_us = 0; ///< of the sender's steady clock
  bool operator==(const probe&) const = default;
};
struct echo {
  std::uint64_t stamp_us = 0;
  bool operator==(const echo&) const = default;
};
/// 11: how much of an upload the sender has copied; sets the pace at which the client is read.
struct progress {
  /// As `bytes`: this member has the directory of the one that receives, and so all that arrives.
  static constexpr std::uint64_t shared = std::uint64_t{1} << 60;
  std::string upload;
  std::uint64_t bytes = 0;
  bool operator==(const progress&) const = default;
};

/// 12: the sender's copy of this was damaged; for whoever watches events elsewhere.
struct damaged {
  msg::blob_id id;
  bool operator==(const damaged&) const = default;
};

/// 13: replaces `state` while the sender cannot use its file root. Releases before 0.4.0 ignore it, so they take the sender for
/// a member that does not report, which they never count as complete. `what.root_failed` is not transmitted.
struct root_failed {
  msg::files_state what;
  bool operator==(const root_failed&) const = default;
};

/// 14: the active member's file root is stalled. The receiver syncs its own, so that the role does not move into the same stall.
/// Releases before 0.6.0 ignore it.
struct check_root {
  bool operator==(const check_root&) const = default;
};

} // namespace frames

using files_frame = std::variant<frames::state, frames::offer, frames::whole, frames::held, frames::who,
                                 frames::drop, frames::doubt, frames::unpack, frames::probe, frames::echo,
                                 frames::progress, frames::damaged, frames::root_failed, frames::check_root>;

/// The caller keeps lists within most_frame_blobs.
[[nodiscard]] std::string encode_frame(const files_frame& frame);
/// Nothing unless it is exactly one frame of a kind and version known here.
[[nodiscard]] std::optional<files_frame> decode_frame(std::string_view body);

} // namespace holdfast::transfer
