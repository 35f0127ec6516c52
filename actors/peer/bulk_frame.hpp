// Snapshot bytes on a bulk link. Body of a frame of type frame_chunk, fields as in util/wire.hpp:
//
//   u64   snapshot id
//   u64   index
//   u64   term
//   u64   size
//   text  config (raft::encode_config form, at most 1 MiB)
//   u64   offset
//   text  bytes (at most 8 MiB)
//
// TLS guards the bytes on the way; the base file's own checksums guard the whole (wal/base_file.hpp). Fuzzed.
#pragma once

#include "messages/consensus.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::peer {

inline constexpr std::uint8_t frame_raft = 2;  ///< one raft::message in raft::encode form
inline constexpr std::uint8_t frame_chunk = 3; ///< bulk links alone
/// What a member says of itself, at most max_digest bytes; for consensus and vip (store/member_digest.hpp).
inline constexpr std::uint8_t frame_digest = 4;
inline constexpr std::size_t max_digest = 256;
/// What happened to the virtual address on a member, for watchers of events (actors/vip/vip_notice.hpp).
inline constexpr std::uint8_t frame_notice = 5;
inline constexpr std::size_t max_notice = 1024;
/// A third member's release ticket, passed on once (actors/vip/release_ticket.hpp).
inline constexpr std::uint8_t frame_ticket = 6;
inline constexpr std::size_t max_ticket = 512;
/// u64 index, i64 clock: the sender holds everything up to this index, and what its clock says (milliseconds
/// since the Unix epoch). Sent when the index changed, looked at twice a second, and every 10 s. On links of
/// protocol 1 the index stands alone.
inline constexpr std::uint8_t frame_handled = 7;
/// What members tell one another of their files, at most max_files bytes; the transfer room's
/// (actors/transfer/links/files_frame.hpp). Only on links of protocol 2 and newer.
inline constexpr std::uint8_t frame_files = 8;
inline constexpr std::size_t max_files = std::size_t{64} << 10;
/// How an actor of the receiver fares, and the answer (actors/peer/watch_frames.hpp). Only on links of protocol 2 and newer.
inline constexpr std::uint8_t frame_watch = 9;
inline constexpr std::uint8_t frame_down = 10;
inline constexpr std::size_t max_watch = 512;
/// Reports and orders between supervisors (actors/peer/supervisor_frames.hpp). Only on links of protocol 2 and newer.
inline constexpr std::uint8_t frame_supervise = 11;
inline constexpr std::size_t max_supervise = std::size_t{16} << 10U;
/// Summaries of members and their links (store/member_summary.hpp). Only on links of protocol 2 and newer.
inline constexpr std::uint8_t frame_summaries = 12;
inline constexpr std::size_t max_summaries = std::size_t{2} << 20U;
inline constexpr std::uint8_t frame_newest = frame_summaries; ///< that this program knows

struct handled_news {
  std::uint64_t index = 0;
  std::optional<std::int64_t> clock_ms;
  bool operator==(const handled_news&) const = default;
};
[[nodiscard]] std::string encode_handled(const handled_news& news);
/// Nothing unless it is exactly that.
[[nodiscard]] std::optional<handled_news> decode_handled(std::string_view body);

[[nodiscard]] std::string encode_chunk(const msg::snapshot_bytes& chunk);
/// Nothing when malformed or beyond the bounds above.
[[nodiscard]] std::optional<msg::snapshot_bytes> decode_chunk(std::string_view body, const raft::limits& lim);

} // namespace holdfast::peer
